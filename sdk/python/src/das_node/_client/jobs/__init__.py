"""Submits workspace jobs and sandbox jobs, and shows their notes and output. Start with `modes`."""
