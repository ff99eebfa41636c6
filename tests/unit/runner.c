/* The main loop of the Check programs, and fixtures for a locale with a decimal comma and a temporary folder. */
#include "runner.h"

#include "core/base/dense/dense.h"

#include <dirent.h>
#include <locale.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int
run_suites(int count, Suite **suites)
{
    SRunner *runner = srunner_create(suites[0]);
    int failed;

    p2pi_dense_use_one_thread(); /* as p2popt does */
    p2pi_dense_describe();       /* or the process of each test would load OpenBLAS again */
    for (int i = 1; i < count; i++)
        srunner_add_suite(runner, suites[i]);
    if (getenv("CK_TAP") != NULL) {
        srunner_set_tap(runner, "-");
        srunner_run_all(runner, CK_SILENT);
    } else
        srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

double
relative_error(size_t count, const double *x, const double *y)
{
    double difference = 0, norm = 0;

    for (size_t i = 0; i < count; i++) {
        difference += (x[i] - y[i]) * (x[i] - y[i]);
        norm += y[i] * y[i];
    }
    return sqrt(difference) / fmax(sqrt(norm), 1e-300);
}

/*
 * `numeric` is the output of localedef for de_DE, so that no locale need be installed. It has the magic number of
 * LC_NUMERIC and six offsets: of the decimal point, the thousands separator, the grouping, the first two again as
 * wide characters, and the encoding.
 */
void
take_decimal_comma(void)
{
    static const char numeric[] = "\x14\x11\x03\x20\6\0\0\0"
                                  "\x20\0\0\0\x22\0\0\0\x24\0\0\0\x28\0\0\0\x2c\0\0\0\x30\0\0\0"
                                  ",\0.\0\3\3\0\0,\0\0\0.\0\0\0UTF-8";
    char place[] = "/tmp/p2popt-locale-XXXXXX", path[64];

    ck_assert_ptr_nonnull(mkdtemp(place));
    snprintf(path, sizeof path, "%s/LC_NUMERIC", place);
    write_file(path, numeric, sizeof numeric);
    ck_assert_int_eq(setenv("LOCPATH", "/tmp", 1), 0);
    setlocale(LC_NUMERIC, strrchr(place, '/') + 1);
    ck_assert_int_eq(unlink(path), 0);
    ck_assert_int_eq(rmdir(place), 0);
    ck_assert_str_eq(localeconv()->decimal_point, ",");
}

void
leave_decimal_comma(void)
{
    setlocale(LC_NUMERIC, "C");
}

static char folder[64];

void
enter_folder(void)
{
    strcpy(folder, "/tmp/p2popt-check-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(folder));
    ck_assert_int_eq(chdir(folder), 0);
}

void
leave_folder(void)
{
    DIR *files = opendir(folder);
    struct dirent *entry;

    ck_assert_ptr_nonnull(files);
    while ((entry = readdir(files)) != NULL)
        unlink(entry->d_name);
    closedir(files);
    ck_assert_int_eq(chdir("/"), 0);
    ck_assert_int_eq(rmdir(folder), 0);
}

void
write_file(const char *name, const void *bytes, size_t len)
{
    FILE *f = fopen(name, "wb");

    ck_assert_ptr_nonnull(f);
    ck_assert_uint_eq(fwrite(bytes, 1, len, f), len);
    ck_assert_int_eq(fclose(f), 0);
}

void
write_text(const char *name, const char *text)
{
    write_file(name, text, strlen(text));
}
