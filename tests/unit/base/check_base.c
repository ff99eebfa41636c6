/* Unit tests of src/core/base. */
#include "runner.h"

Suite *array_suite(void);
Suite *assertion_suite(void);
Suite *crc32_suite(void);
Suite *decimal_suite(void);
Suite *dense_suite(void);
Suite *fail_suite(void);
Suite *save_suite(void);
Suite *lanczos_suite(void);
Suite *os_suite(void);
Suite *random_suite(void);
Suite *spec_suite(void);
Suite *symmetric_suite(void);
Suite *units_suite(void);
Suite *vector_suite(void);
Suite *version_suite(void);

int
main(void)
{
    Suite *suites[] = { random_suite(),  spec_suite(),    vector_suite(),    save_suite(),  array_suite(),
                        decimal_suite(), lanczos_suite(), symmetric_suite(), fail_suite(),  units_suite(),
                        version_suite(), os_suite(),      crc32_suite(),     dense_suite(), assertion_suite() };

    return run_suites(sizeof suites / sizeof *suites, suites);
}
