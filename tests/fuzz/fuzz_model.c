/* model.json: a model that is read can be applied to rows, and reads back with the same arrays after it is written. */
#include <p2popt/model.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

/* The seeds are models of this table. */
static const char table[] = "age,town,y\n31,Bonn,0\n45,Ulm,1\n52,Hof,2\n";

static char folder[] = "/tmp/p2popt-fuzz-XXXXXX", input[64], rows[64], copy[64];

static void
require(int truth)
{
    if (!truth)
        abort();
}

static void
write_file(const char *path, const void *bytes, size_t len)
{
    FILE *file = fopen(path, "w");

    require(file != NULL && (len == 0 || fwrite(bytes, len, 1, file) == 1) && fclose(file) == 0);
}

static void
remove_folder(void)
{
    unlink(input);
    unlink(rows);
    unlink(copy);
    rmdir(folder);
}

static void
make_folder(void)
{
    require(mkdtemp(folder) != NULL && atexit(remove_folder) == 0);
    snprintf(input, sizeof input, "%s/model.json", folder);
    snprintf(rows, sizeof rows, "%s/rows.csv", folder);
    snprintf(copy, sizeof copy, "%s/copy.json", folder);
    write_file(rows, table, strlen(table));
}

static void
apply(const p2p_model *model)
{
    p2p_prediction *p;
    p2p_data *data;

    if (p2p_model_read_rows(model, rows, &data) == P2P_OK && p2p_model_predict(model, data, &p) == P2P_OK) {
        for (size_t j = 0; p->classes != NULL && j < p->rows; j++)
            require(p->classes[j] < p2p_model_describe(model)->schema->class_count);
        p2p_prediction_destroy(&p);
    }
    p2p_data_destroy(&data);
}

static void
write_and_compare(const p2p_model *model)
{
    const p2p_model_info *a = p2p_model_describe(model), *b;
    p2p_model *again;

    require(p2p_model_write(model, copy) == P2P_OK);
    require(p2p_model_read(&again, copy) == P2P_OK);
    b = p2p_model_describe(again);
    require(a->array_count == b->array_count);
    for (size_t i = 0; i < a->array_count; i++)
        require(memcmp(a->arrays[i].data, b->arrays[i].data,
                       a->arrays[i].rows * a->arrays[i].cols * sizeof(double)) == 0);
    p2p_model_destroy(&again);
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    p2p_model *model;

    if (input[0] == '\0')
        make_folder();
    write_file(input, bytes, len);
    if (p2p_model_read(&model, input) == P2P_OK) {
        apply(model);
        write_and_compare(model);
        p2p_model_destroy(&model);
    }
    return 0;
}
