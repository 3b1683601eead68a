/** It has no inbox and sorts nothing, so it shows exactly what the queue delivers. */
export async function handler({ Records }) {
  for (const { body } of Records) console.log(`handled ${JSON.parse(body).detail.data.text}`)
}
