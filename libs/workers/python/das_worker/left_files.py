"""Finds files that a script has left in its first working directory. They are deleted with the worker."""
import os


class LeftFiles:
    def __init__(self):
        self._folder = os.getcwd()
        self._known = set(os.listdir(self._folder))

    def find(self):
        """Returns the name of one new file or folder, or None. Hidden files, temporary files and the links to the files
        of a bundle do not count."""
        try:
            with os.scandir(self._folder) as entries:
                for entry in entries:
                    if not (entry.name in self._known or entry.name.startswith(('.', 'tmp')) or entry.is_symlink()):
                        return os.fsencode(entry.name).decode('utf-8', 'replace')
        except OSError:
            pass
        return None
