"""Carries the code, the values and the settings of a program to its workers. Start with `wire`.

Both the client and the workers import this package. It imports neither of them, and sends no request.
"""
