"""Replaces cloudpickle, so that these tests need only the standard library. They send functions only by name."""

import pickle


class CloudPickler(pickle.Pickler):
    def reducer_override(self, value):
        return NotImplemented
