#include "runner.h"

Suite *coding_suite(void);
Suite *collective_suite(void);
Suite *compress_draws_suite(void);
Suite *compressor_suite(void);
Suite *compressor_specs_suite(void);
Suite *huffman_groups_suite(void);
Suite *layer_table_suite(void);
Suite *message_bits_suite(void);
Suite *custom_compressor_suite(void);
Suite *pipeline_fields_suite(void);
Suite *pruning_suite(void);
Suite *reals_suite(void);
Suite *grid_code_suite(void);
Suite *rotated_suite(void);
Suite *rtopk_suite(void);
Suite *shortcuts_suite(void);
Suite *symbol_kernels_suite(void);
Suite *system_codes_suite(void);
Suite *top_selection_suite(void);

int
main(void)
{
    Suite *suites[] = {
        coding_suite(),           reals_suite(),        compress_draws_suite(),   top_selection_suite(),
        compressor_specs_suite(), compressor_suite(),   collective_suite(),       pipeline_fields_suite(),
        rotated_suite(),          rtopk_suite(),        shortcuts_suite(),        symbol_kernels_suite(),
        system_codes_suite(),     message_bits_suite(), layer_table_suite(),      pruning_suite(),
        huffman_groups_suite(),   grid_code_suite(),    custom_compressor_suite()
    };

    return run_suites(sizeof suites / sizeof *suites, suites);
}
