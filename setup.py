"""Builds libp2popt, the commands and their data into the Python package. All other settings are in pyproject.toml."""

import os
import shutil
import subprocess
from pathlib import Path

from setuptools import Distribution, setup
from setuptools.command.build_py import build_py

try:
    from setuptools.command.bdist_wheel import bdist_wheel
except ImportError:  # before setuptools 70
    from wheel.bdist_wheel import bdist_wheel

TREE = Path(__file__).resolve().parent
PARTS = ["bin/p2popt", "bin/p2popt-lab", "lib/libp2popt.so.7", "share/p2popt"]
SCRIPTS = ["javascript/d3/d3.min.js", "javascript/dygraphs/dygraph.min.js"]  # of the web page


def install_into(folder: Path) -> Path:
    """Run configure and make in this folder, and return the prefix of a private installation."""
    if not (TREE / "configure").exists():
        subprocess.run(["autoreconf", "-fi"], cwd=TREE, check=True)
    shutil.rmtree(folder / "usr", ignore_errors=True)
    folder.mkdir(parents=True, exist_ok=True)
    # libtool adds no search path for /usr/lib, so the commands get the one of LD_RUN_PATH.
    variables = {"CFLAGS": "-O2", **os.environ, "LD_RUN_PATH": "$ORIGIN/../lib"}
    configure = [TREE / "configure", "-q", "--prefix=/usr", "--libdir=/usr/lib", "--disable-static", "PYTHON=:"]
    configure.append("p2p_cv_pack_relocations=no")  # they would tie the wheel to glibc 2.36 or later
    make = ["make", "-s", f"-j{os.environ.get('JOBS') or os.cpu_count()}", "install-strip", f"DESTDIR={folder}"]
    for command in configure, make:
        subprocess.run(command, cwd=folder, env=variables, check=True)
    return folder / "usr"


def copy(source: Path, target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    (shutil.copytree if source.is_dir() else shutil.copy)(source, target)


class BuildWithLibrary(build_py):
    def run(self) -> None:
        super().run()
        prefix = install_into(TREE / "build" / "python")
        native = Path(self.build_lib, "p2popt", "_native")
        shutil.rmtree(native, ignore_errors=True)
        for part in PARTS:
            copy(prefix / part, native / part)
        for script in SCRIPTS:
            if Path("/usr/share", script).exists():
                copy(Path("/usr/share", script), native / "share/p2popt" / script)


class NativeDistribution(Distribution):
    def has_ext_modules(self) -> bool:
        return True


class WheelForAnyPython(bdist_wheel):
    """cffi loads the library, so the wheel depends on the platform, but not on the version of Python."""

    def get_tag(self) -> tuple[str, str, str]:
        return "py3", "none", super().get_tag()[2]


setup(
    cffi_modules=["python/declarations.py:builder"],
    cmdclass={"build_py": BuildWithLibrary, "bdist_wheel": WheelForAnyPython},
    distclass=NativeDistribution,
)
