EXTRA_DIST += %D%/check-layers %D%/check-packages %D%/code-structure.awk %D%/fuzz %D%/setup %D%/suites.mk %D%/summary %D%/run-suite %D%/select-suites \
	src/layers src/layer-exceptions .ci/run
