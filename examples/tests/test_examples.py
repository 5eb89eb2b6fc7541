# @tier fast
"""Runs every example script with little data in one process: `python3 -m unittest discover examples/tests`."""

import importlib.util
import subprocess
import tempfile
import time
import unittest
from collections import Counter, defaultdict
from pathlib import Path
from unittest import mock

EXAMPLES = Path(__file__).resolve().parent.parent


def load(path):
    """Import one script by its file name."""
    spec = importlib.util.spec_from_file_location(Path(path).stem, EXAMPLES / path)
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def map_reduce(job, items):
    """Run a job sequentially, with the same steps as the cluster: map and combine each item, then reduce each key."""
    values = defaultdict(list)
    for item in items:
        within = defaultdict(list)
        for key, value in job.map(item):
            within[key].append(value)
        for key, found in within.items():
            values[key].append(job.combine(key, found))
    return {key: job.reduce(key, values[key]) for key in sorted(values)}


class LongestWord(unittest.TestCase):
    def test_a_line_for_each_line(self):
        given = 'a bcd ef\n\nxy\n'
        done = subprocess.run(['sh', EXAMPLES / 'commands/longest.sh'], input=given, capture_output=True, text=True, check=True)
        self.assertEqual(done.stdout, 'bcd\n\nxy\n')


class WordCount(unittest.TestCase):
    job = load("word-count/word_count.py")

    def test_counts_small_texts(self):
        texts = {"a": "The cat. THE Cat's", "b": "cat7cat\n", "c": ""}
        items = [{"name": name, "text": text} for name, text in texts.items()]
        self.assertEqual(map_reduce(self.job, items), {"cat": 4, "s": 1, "the": 2})

    def test_knows_ascii_letters_only(self):
        text = "na\u00efve \u212aelvin \u0130x"  # the Kelvin sign and the dotted I become ASCII in lower case
        self.assertEqual(map_reduce(self.job, [{"name": "a", "text": text}]), {"na": 1, "ve": 1, "elvin": 1, "x": 1})

    def test_counts_a_file_that_is_not_utf8(self):
        class Latin(dict):
            """A file item, which is also a path."""

            def __missing__(self, key):
                return Path(self).read_text("utf-8")

            def __fspath__(self):
                return self["name"]

        with tempfile.NamedTemporaryFile() as file:
            file.write(b"caf\xe9 caf")
            file.flush()
            self.assertEqual(map_reduce(self.job, [Latin(name=file.name)]), {"caf": 2})

    def test_counts_the_corpus_as_an_independent_count_does(self):
        files = sorted((EXAMPLES / "word-count/corpus").glob("*.txt"))
        contents = [file.read_bytes() for file in files]
        self.assertGreaterEqual(len(files), 100)
        self.assertGreaterEqual(sum(map(len, contents)), 5 * 2**20)
        # An independent implementation: each byte that is not a letter becomes a space, as with `tr -cs`.
        table = bytes(b if chr(b).isascii() and chr(b).isalpha() else 32 for b in range(256))
        expected = Counter(b" ".join(contents).translate(table).decode().lower().split())
        items = [{"name": file.name, "text": text.decode()} for file, text in zip(files, contents)]
        self.assertEqual(map_reduce(self.job, items), dict(expected))


class DasQuality(unittest.TestCase):
    """The tests of `split` need a server, and are in e2e/src/das-quality."""

    job = load("das-quality/das_quality.py")

    def score(self, expression, cpu_ms=0):
        answer = {"assignment_metta": {"a": "b"}, "handles": [["1"]], "metta_expressions": [[expression]]}
        return self.job.map(answer, {"cpu_ms": cpu_ms})

    def test_shows_the_score_the_variables_and_the_expression_first(self):
        text = '(Similarity "human" "humor")'
        expected = [("score", 0.428571), ("variables", {"a": "b"}), ("expression", text), ("handle", "1")]
        self.assertEqual(list(self.score(text).items()), expected)
        self.assertEqual(self.score("(Alone a)")["score"], 0.0)

    def test_refuses_a_score_that_is_no_finite_number(self):
        for value in (None, "1", float("nan")):
            with mock.patch.object(self.job, "score", return_value=value), self.assertRaisesRegex(TypeError, "finite"):
                self.score("(Alone a)")

    def test_finds_names_at_any_depth_with_and_without_quotes(self):
        self.assertEqual(self.job.list_names('(Says "a (b)" (Likes c (Concept "d")))'), ["a (b)", "c", "d"])

    def test_burns_as_much_cpu_time_as_told(self):
        started = time.thread_time()
        self.score("(Alone a)", cpu_ms=20)
        self.assertGreaterEqual(time.thread_time() - started, 0.02)

    def test_ranks_the_best_hundred(self):
        scores = [{"handle": f"{i // 20:02}", "variables": {"a": f"{i:03}"}, "score": i % 10 / 10} for i in range(300)]
        ranked = self.job.gather(scores[::-1])
        self.assertEqual(ranked, sorted(scores, key=lambda s: -s["score"])[:100])
        self.assertEqual(self.job.gather([]), [])


class MonteCarloPi(unittest.TestCase):
    job = load("monte-carlo-pi/pi.py")

    def test_estimates_pi(self):
        results = [self.job.map(seed, {"samples": 2000}) for seed in range(50)]
        estimate = self.job.gather(results)
        self.assertEqual(estimate["samples"], 100_000)
        self.assertLess(abs(estimate["pi"] - 3.141592653589793), 5 * estimate["error"])

    def test_gives_the_same_for_the_same_seed(self):
        self.assertEqual(self.job.map(7, {"samples": "1000"}), self.job.map(7, {"samples": 1000}))
        self.assertNotEqual(self.job.map(7, {"samples": 1000}), self.job.map(8, {"samples": 1000}))

    def test_says_nothing_about_nothing(self):
        self.assertEqual(self.job.gather([]), {"pi": None, "error": None, "samples": 0})


class MainOnly(unittest.TestCase):
    job = load("main-only/primes.py")

    def test_counts_primes(self):
        self.assertEqual(self.job.main({}), {"below": 1_000_000, "count": 78_498, "largest": 999_983})
        self.assertEqual(self.job.main({"below": "3"}), {"below": 3, "count": 1, "largest": 2})

    def test_has_none_below_two(self):
        for below in (-5, 0, 2):
            self.assertEqual(self.job.main({"below": below}), {"below": below, "count": 0, "largest": None})

    def test_agrees_with_trial_division(self):
        slow = sum(all(n % d for d in range(2, n)) for n in range(2, 500))
        self.assertEqual(self.job.main({"below": 500})["count"], slow)


if __name__ == "__main__":
    unittest.main()
