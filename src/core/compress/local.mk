libinternal_la_SOURCES += \
	%D%/collective.c %D%/collective.h \
	%D%/compress_draws.c %D%/compress_draws.h \
	%D%/compressor.c %D%/compressor_spec.c %D%/compressor_table.h %D%/compressor_traits.h %D%/matrix_shape.h \
	%D%/compressor_registry.c %D%/compressor_registry.h \
	%D%/echo.h \
	%D%/error_memory.c %D%/error_memory.h \
	%D%/half_layers.c %D%/half_layers.h \
	%D%/layered_spec.h \
	%D%/measured_error.c %D%/measured_error.h \
	%D%/operand.c %D%/operand.h \
	%D%/custom_compressor.c %D%/custom_compressor.h

# Lossless codes of indices and symbols.
libinternal_la_SOURCES += \
	%D%/coding/bits.h %D%/coding/msb_bits.h \
	%D%/coding/difference_code.c %D%/coding/difference_code.h \
	%D%/coding/ulp_code.c %D%/coding/ulp_code.h \
	%D%/coding/generalised_normal.c %D%/coding/generalised_normal.h \
	%D%/coding/grid_code.c \
	%D%/coding/huffman.c %D%/coding/huffman.h \
	%D%/coding/index_section.c %D%/coding/index_section.h \
	%D%/coding/integer_codes.h %D%/coding/rice_parameter.h \
	%D%/coding/parametric_code.c %D%/coding/parametric_code.h \
	%D%/coding/range_coder.c %D%/coding/range_coder.h \
	%D%/coding/trits.c %D%/coding/trits.h \
	%D%/coding/value_reader.c %D%/coding/value_section.c %D%/coding/value_section.h

# Bytes around them.
libinternal_la_SOURCES += \
	%D%/frames/container.c %D%/frames/container.h \
	%D%/frames/frame_head.c %D%/frames/frame_head.h \
	%D%/frames/reals_frame.c %D%/frames/reals_frame.h \
	%D%/frames/stage_fields.c %D%/frames/stage_fields.h

# A sparsifier, a quantiser, or one behind the other.
libinternal_la_SOURCES += \
	%D%/pipeline/common_codes.c \
	%D%/pipeline/pipeline.c %D%/pipeline/pipeline.h \
	%D%/pipeline/pipeline_collective.c \
	%D%/pipeline/pipeline_content.c \
	%D%/pipeline/pipeline_decode.c \
	%D%/pipeline/pipeline_encode.c \
	%D%/pipeline/pipeline_fields.c \
	%D%/pipeline/pipeline_frame.c \
	%D%/pipeline/pipeline_options.c %D%/pipeline/pipeline_parts.h \
	%D%/pipeline/pipeline_symbols.c

libinternal_la_SOURCES += \
	%D%/sparsifiers/identity_compressor.c \
	%D%/sparsifiers/randk.c \
	%D%/sparsifiers/threshold.c \
	%D%/sparsifiers/topk.c

libinternal_la_SOURCES += \
	%D%/quantisers/bounded.c \
	%D%/quantisers/fp.c \
	%D%/quantisers/qsgd.c \
	%D%/quantisers/round.c \
	%D%/quantisers/sign.c \
	%D%/quantisers/steps.c %D%/quantisers/steps.h

# Schemes around other compressors.
libinternal_la_SOURCES += \
	%D%/wrappers/feedback.c \
	%D%/wrappers/layer_choices.c %D%/wrappers/layer_choices.h \
	%D%/wrappers/layers.c %D%/wrappers/layers.h %D%/wrappers/layer_table.c %D%/wrappers/layer_table.h \
	%D%/wrappers/rotated.c \
	%D%/wrappers/scaled.c

# Loops over every entry.
libkernels_la_SOURCES += \
	%D%/coding/huffman_groups.c %D%/coding/huffman_groups.h %D%/coding/huffman_lanes.c \
	%D%/coding/huffman_x86.c %D%/coding/huffman_x86.h \
	%D%/coding/rice_lists.c %D%/coding/rice_lists.h \
	%D%/kernels/bit_counts.c %D%/kernels/bit_counts.h \
	%D%/kernels/byte_symbols.c %D%/kernels/byte_symbols.h \
	%D%/kernels/compress_kernels.c %D%/kernels/compress_kernels.h %D%/kernels/compress_kernels.inc \
	%D%/kernels/exponent_kernels.inc \
	%D%/kernels/fixed_width.c %D%/kernels/fixed_width.h \
	%D%/kernels/float_kernels.c %D%/kernels/float_kernels.h %D%/kernels/float_kernels.inc \
	%D%/kernels/hadamard.c %D%/kernels/hadamard.h \
	%D%/kernels/halves.c %D%/kernels/halves.h \
	%D%/kernels/inspection.c %D%/kernels/inspection.h %D%/kernels/inspection.inc \
	%D%/kernels/outer_product.c %D%/kernels/outer_product.h %D%/kernels/outer_product.inc \
	%D%/kernels/packed_values.c %D%/kernels/packed_values.h %D%/kernels/packed_values.inc \
	%D%/kernels/real_lists.c %D%/kernels/reals.c %D%/kernels/reals.h \
	%D%/kernels/support.c %D%/kernels/support.h \
	%D%/kernels/symbol_kernels.inc \
	%D%/kernels/top_collect.c %D%/kernels/top_collect.h %D%/kernels/top_collect.inc \
	%D%/kernels/top_collect_x86.c \
	%D%/kernels/top_selection.c %D%/kernels/top_selection.h \
	%D%/kernels/wide_sums.c %D%/kernels/wide_sums.h
