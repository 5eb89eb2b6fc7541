"""The part that runs only in workers. The script of a session imports it. Start with `job`."""
