import { Injectable, UnprocessableEntityException } from '@nestjs/common'
import { OutboxUnitOfWork } from 'serverless-outbox'
import { AccountsRepository } from './accounts.repository.js'

/** Each method joins its caller's transaction, or starts one. */
@Injectable()
export class PointsService {
  constructor(
    private readonly unit: OutboxUnitOfWork,
    private readonly accounts: AccountsRepository,
  ) {}

  count(customerId: string): Promise<number> {
    return this.unit.run(async () => (await this.accounts.find(customerId))?.points ?? 0)
  }

  award(customerId: string, points: number): Promise<void> {
    return this.unit.run(async () => {
      const account = (await this.accounts.find(customerId)) ?? { customerId, points: 0 }
      account.points += points
      this.accounts.save(account)
    })
  }

  spend(customerId: string, points: number): Promise<void> {
    return this.unit.run(async () => {
      const account = await this.accounts.find(customerId)
      if (account === undefined || account.points < points)
        throw new UnprocessableEntityException('pointsSpent is more than the customer has')
      account.points -= points
      this.accounts.save(account)
    })
  }
}
