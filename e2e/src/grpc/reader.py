"""Usage: reader.py ADDRESS JOB OFFSET [stall]

Prints the offset and the size of each message of a stream, and then the status. With `stall`, it waits for a line on
standard input after the first message. The current folder must contain the certificates and the generated modules.
The variable CLIENT can name another key and certificate, or none.
"""

import importlib
import os
import sys
from pathlib import Path

sys.path.insert(0, ".")
grpc, das, services = (importlib.import_module(name) for name in ("grpc", "das_pb2", "das_pb2_grpc"))

address, job, offset, *stall = sys.argv[1:]
files = [Path(name).read_bytes() for name in ("ca.crt", *os.environ.get("CLIENT", "me.key me.crt").split())]
channel = grpc.secure_channel(address, grpc.ssl_channel_credentials(*files))
call = services.JobServiceStub(channel).Stream(das.StreamRequest(id=job, offset=int(offset)))
try:
    for output in call:
        print(output.offset, len(output.data), flush=True)
        if stall:
            stall.clear()
            sys.stdin.readline()
except grpc.RpcError:
    pass
print(call.code().name)
