"""Compare compressors with memcpy, and with the fastest of some versions in torch, numpy, zlib and zstd.

Usage: alternatives.py [SIDE], in the build folder. The vector has SIDE x SIDE floats; default: 3162.
The output has rows for run-bench.sh. Both sides use one thread, and are timed by processor time. The alternatives do
not check their input, and do not encode indices.
"""
import ctypes
import math
import subprocess
import sys
import time
import zlib

import numpy as np
import torch

PROGRAM = "bench/compressor_bench"
SHARE = 0.01


def powersgd(x):
    """The steps of torch's powerSGD_hook with rank 4, without its allocations."""
    side = math.isqrt(len(x))
    error, result = torch.zeros(side, side), torch.zeros(side, side)
    q = torch.randn(side, 4)

    def run():
        error.add_(x.view(side, side))
        p = torch.linalg.qr(error @ q).Q
        torch.matmul(error.t(), p, out=q)
        torch.matmul(p, q.t(), out=result)
        error.sub_(result)

    return {"torch": run}


def by_threshold(x, threshold_of, code=lambda values: values):
    entries = x.numpy()
    magnitude = np.empty_like(entries)

    def run():
        np.abs(entries, out=magnitude)
        return code(entries[np.flatnonzero(magnitude >= threshold_of(magnitude))])

    return {"numpy": run}


def quantile(magnitude):
    k = math.ceil(SHARE * len(magnitude))
    return np.partition(magnitude, -k)[-k]


def topk(x):
    return {"torch": lambda: torch.topk(x.abs(), int(SHARE * len(x)), sorted=False), **by_threshold(x, quantile)}


def dgc(x):
    return by_threshold(x, lambda magnitude: quantile(magnitude[::97]))


def sidco(x):
    """One stage with the exponential law is the cheapest form."""
    return by_threshold(x, lambda magnitude: -math.log(SHARE) * magnitude.mean())


def fastsgd(x):
    return by_threshold(x, quantile, lambda values: np.rint(np.log(np.abs(values)) / math.log(1.5)).astype(np.int8))


def hdc(x):
    rows = x[: len(x) // 16 * 16].view(8, 2, -1)
    bound, random = torch.empty_like(rows), np.random.default_rng(1)

    def run():
        keys = np.unpackbits(np.frombuffer(random.bytes(rows.numel() // 8), np.uint8))
        return bound.copy_(torch.from_numpy(keys).view_as(rows)).mul_(2).sub_(1).mul_(rows).sum(1)

    return {"torch": run}


def huffman(x):
    """Decode the symbols of qinf:bits=4, and convert them to floats."""
    codes = (x / x.abs().max() * 8 + torch.rand_like(x)).floor().to(torch.int8).numpy()
    deflate = zlib.compressobj(wbits=-15, strategy=zlib.Z_HUFFMAN_ONLY)
    deflated = deflate.compress(codes) + deflate.flush()
    zstd, size = ctypes.CDLL("libzstd.so.1"), ctypes.c_size_t(len(codes))
    frame, decoded = ctypes.create_string_buffer(len(codes)), ctypes.create_string_buffer(len(codes))
    length = ctypes.c_size_t(zstd.ZSTD_compress(frame, size, codes.tobytes(), size, 1))
    result = np.empty(len(codes), np.float32)

    def to_floats(symbols):
        np.multiply(np.frombuffer(symbols, np.int8), np.float32(0.5), out=result, dtype=np.float32)

    def by_zstd():
        assert zstd.ZSTD_decompress(decoded, size, frame, length) == len(codes)
        to_floats(decoded)

    return {"zlib": lambda: to_floats(zlib.decompress(deflated, -15, len(codes))), "zstd": by_zstd}


def conversion(source, target):
    def versions(x):
        a, b = x.to(source, copy=True), x.to(target, copy=True)
        return {"torch": lambda: b.copy_(a)}

    return versions


CASES = [
    ("powersgd:rank=4", "encode+decode", powersgd),
    ("topk:k=1%", "encode", topk),
    ("dgc:k=1%", "encode", dgc),
    ("sidco:k=1%,dist=exp,adapt=0", "encode", sidco),
    ("fastsgd", "encode", fastsgd),
    ("hdc", "encode", hdc),
    ("qinf:bits=4", "decode", huffman),
    ("fp:type=f16", "encode", conversion(torch.float32, torch.float16)),
    ("fp:type=f16", "decode", conversion(torch.float16, torch.float32)),
    ("fp:type=bf16", "encode", conversion(torch.float32, torch.bfloat16)),
    ("fp:type=bf16", "decode", conversion(torch.bfloat16, torch.float32)),
]


def seconds(run):
    begun = time.process_time()
    run()
    return time.process_time() - begun


def own_rates(dim):
    """Return GB/s by the name of the row."""
    output = subprocess.check_output([PROGRAM, "-d", str(dim), *sorted({case[0] for case in CASES})], text=True)
    rows = (line.split("\t") for line in output.splitlines())
    return {row[2]: float(row[4]) for row in rows if row[0] == "row"}


def main(side=3162):
    torch.set_num_threads(1)
    torch.manual_seed(1)
    x = torch.randn(int(side) ** 2)
    own = own_rates(len(x))
    for spec, steps, versions in CASES:
        rate = 1 / sum(1 / own[f"{spec} {step}"] for step in steps.split("+"))
        best, name = min((seconds(run), name) for name, run in versions(x).items() for _ in range(3))
        for other, other_rate in ("memcpy", own["memcpy"]), (name, 4e-9 * len(x) / best):
            print(f"row\talternatives\t{spec} {steps} / {other}\t{len(x)} f32\t{rate}\tGB/s\t{other_rate}")


if __name__ == "__main__":
    main(*sys.argv[1:])
