"""Submits jobs, in place or for a sandbox, and shows their notes and output. Start with `modes`."""
