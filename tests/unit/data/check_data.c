/* Unit tests of src/tables/data. */
#include "runner.h"

Suite *contradictions_suite(void);
Suite *shard_file_suite(void);
Suite *readers_suite(void);
Suite *row_products_suite(void);
Suite *shards_suite(void);
Suite *site_comparison_suite(void);
Suite *random_tables_suite(void);
Suite *spreadsheets_suite(void);
Suite *tables_suite(void);

int
main(void)
{
    Suite *suites[] = { shard_file_suite(),   readers_suite(),         row_products_suite(),
                        shards_suite(),       site_comparison_suite(), tables_suite(),
                        spreadsheets_suite(), random_tables_suite(),   contradictions_suite() };

    return run_suites(sizeof suites / sizeof *suites, suites);
}
