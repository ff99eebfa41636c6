/*
 * All public headers, and those that serve only the tool and the Python package.
 *
 * Any release may change the headers of this folder. A program that uses them needs the library of its own release.
 */
#ifndef P2POPT_UNSTABLE_ALL_H
#define P2POPT_UNSTABLE_ALL_H

#include <p2popt/extension.h>
#include <p2popt/tables.h>
#include <p2popt/unstable/aggregator_details.h>
#include <p2popt/unstable/array.h>
#include <p2popt/unstable/choice.h>
#include <p2popt/unstable/comparison.h>
#include <p2popt/unstable/compressor_frames.h>
#include <p2popt/unstable/data_details.h>
#include <p2popt/unstable/filter.h>
#include <p2popt/unstable/kernels.h>
#include <p2popt/unstable/listing.h>
#include <p2popt/unstable/method_details.h>
#include <p2popt/unstable/model_details.h>
#include <p2popt/unstable/monitor.h>
#include <p2popt/unstable/node_details.h>
#include <p2popt/unstable/objective.h>
#include <p2popt/unstable/objective_details.h>
#include <p2popt/unstable/privacy.h>
#include <p2popt/unstable/problem_details.h>
#include <p2popt/unstable/reading.h>
#include <p2popt/unstable/simulator.h>
#include <p2popt/unstable/spec_traits.h>
#include <p2popt/unstable/statistics.h>
#include <p2popt/unstable/study.h>
#include <p2popt/unstable/suggestion.h>
#include <p2popt/unstable/swarm_details.h>
#include <p2popt/unstable/table.h>
#include <p2popt/unstable/topology_details.h>
#include <p2popt/unstable/units.h>

#endif
