import { useTestTime } from '../time/test-time.js'

useTestTime()
