# Run by `python3 -I -S -c`. Compiles the modules of Python workers once. Otherwise, every new interpreter would compile
# them, which takes 23 of the 90 ms of its start.
# stdin: JSON [[name, text], …]; stdout: [[name, base64 of the marshalled code], …]. The interpreter that compiles the
# modules must also run them.
import binascii
import json
import marshal
import sys

compiled = [
    (
        name,
        binascii.b2a_base64(marshal.dumps(compile(text, '<das>/' + name.replace('.', '/') + '.py', 'exec'))).decode(),
    )
    for name, text in json.load(sys.stdin)
]
json.dump(compiled, sys.stdout)
