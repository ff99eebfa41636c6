/* Graph files of all text formats, written back as edge lists. */
#include "fuzz_topology.h"

#include "core/topology/files/graph_files.h"

#include <p2popt/internal/topology_details.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    fuzz_round_trip(p2pi_graph_parse, P2P_TOPOLOGY_EDGES, bytes, len);
    return 0;
}
