"""The worker: polling, acks, leases, heartbeats, prefetch and crash isolation."""
