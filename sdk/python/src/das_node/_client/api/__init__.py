"""Finds a cluster, and sends requests to its REST API. Start with `connection`."""
