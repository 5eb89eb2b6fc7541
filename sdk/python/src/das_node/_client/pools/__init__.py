"""Turns calls into the items of jobs, and their outcomes into results. Start with `pool`."""
