/* A shard that is exported to a file descriptor must import completely, even after its source is destroyed. */
#include "data_entries.h"
#include "tables/data/differences.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

static const char table[] =
    "y,age,ward,w,town\n"
    "no,30 a,A,1,Ulm\nyes,40 a,B,2,Ulm\nno,50 a,B,3,Ulm\nyes,60 a,C,4,Bonn\nno,70 a,A,5,Bonn\n";

/* Returns a descriptor at the start of the exported second shard. All other data are destroyed. */
static int
export_shard(const char *path, const char *rule)
{
    const int fd = open("shard", O_RDWR | O_CREAT | O_TRUNC, 0600);
    p2p_data *whole, *parts[2];

    ck_ok(p2p_data_read(&whole, path,
                        &(p2p_shard){ .size = sizeof(p2p_shard), .nodes = 1, .rank = P2P_ALL_RANKS, .rule = rule }));
    ck_ok(p2p_data_split(whole, rule, 2, parts));
    ck_ok(p2p_data_export(parts[1], fd));
    p2p_data_destroy(&whole);
    p2p_data_destroy(&parts[0]);
    p2p_data_destroy(&parts[1]);
    ck_assert_int_eq(lseek(fd, 0, SEEK_SET), 0);
    return fd;
}

static int
export_table(void)
{
    write_file("x.csv", table, strlen(table));
    return export_shard("csv:label=y,weight=w,reference=ward=B:x.csv", "column:town");
}

/*
 * The sites are sorted by name, so the second shard has the three rows of Ulm. They are shown as the label, the age
 * and indicators of the wards A, B and C. `whole` describes all five rows: the reference ward B has index 1, and the
 * root mean square of the ages, 52, has the binary exponent 6.
 */
START_TEST(a_table_keeps_its_description)
{
    const int fd = export_table();
    p2p_data *data;

    ck_ok(p2p_data_import(&data, fd));
    ck_assert_str_eq(rows_of(data), "0:30,1,0,0 1:40,0,1,0 0:50,0,1,0");
    ck_assert(data->auxiliary[P2PI_WEIGHTS][2] == 3 && data->auxiliary[P2PI_OFFSETS] == NULL);
    ck_assert_str_eq(data->schema.columns[1].name, "ward");
    ck_assert_str_eq(data->schema.columns[1].levels[2], "C");
    ck_assert_str_eq(data->schema.units[0], "a");
    ck_assert_str_eq(data->schema.label.levels[1], "yes");
    ck_assert_str_eq(data->schema.site_names[1], "Ulm");
    ck_assert(data->schema.site_rows[0] == 2 && data->schema.classes[1] == 1 && data->total == 5);
    ck_assert(data->whole->references[1] == 1 && data->whole->digest != 0 && data->whole->sizes.of[0].of_rows == 6);
    ck_assert(data->whole->ranges.low[0] == 30 && data->whole->ranges.high[0] == 70);
    ck_assert_uint_le(data->differences->count, P2PI_DIFFERENCES_MAX);
    p2p_data_destroy(&data);
    close(fd);
}
END_TEST

START_TEST(sparse_rows_stay_sparse)
{
    static const char rows[] = "1 1:2\n-1 2:3\n1 1:4 5:6\n-1\n";
    p2p_data *data;
    int fd;

    write_file("x.svm", rows, strlen(rows));
    fd = export_shard("x.svm", NULL);
    ck_ok(p2p_data_import(&data, fd));
    ck_assert_ptr_nonnull(data->rows.columns);
    ck_assert_str_eq(rows_of(data), "1:4,0,0,0,6 -1:0,0,0,0,0");
    p2p_data_destroy(&data);
    close(fd);
}
END_TEST

START_TEST(an_incomplete_file_is_refused)
{
    const int fd = export_table();
    p2p_data *data;

    for (off_t len = lseek(fd, 0, SEEK_END) - 1; len >= 0; len -= 5) {
        ck_assert(ftruncate(fd, len) == 0 && lseek(fd, 0, SEEK_SET) == 0);
        ck_assert_int_eq(p2p_data_import(&data, fd), P2P_EIO);
        ck_assert_ptr_null(data);
    }
    close(fd);
}
END_TEST

Suite *
shard_file_suite(void)
{
    Suite *suite = suite_create("shard_file");
    TCase *tc = tcase_create("shard_file");

    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_test(tc, a_table_keeps_its_description);
    tcase_add_test(tc, sparse_rows_stay_sparse);
    tcase_add_test(tc, an_incomplete_file_is_refused);
    suite_add_tcase(suite, tc);
    return suite;
}
