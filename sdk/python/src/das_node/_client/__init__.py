"""The part that runs only in the caller. `pools` uses `jobs`, and both use `api`."""
