/*
 * Umbrella header for everything that the library exports, for the commands and the Python package.
 *
 * The headers in this directory are not installed. Like those in p2popt/unstable/, they may change in any release, so
 * a program that uses them must run with the release of the library that it was built against. Pointer arguments must
 * not be NULL unless stated otherwise. When a function returns an error status, p2p_last_error() gives the details.
 */
#ifndef P2POPT_INTERNAL_ALL_H
#define P2POPT_INTERNAL_ALL_H

#include <p2popt/extension.h>
#include <p2popt/internal/aggregator_details.h>
#include <p2popt/internal/array.h>
#include <p2popt/internal/choice.h>
#include <p2popt/internal/comparison.h>
#include <p2popt/internal/compressor_frames.h>
#include <p2popt/internal/data_details.h>
#include <p2popt/internal/filter.h>
#include <p2popt/internal/listing.h>
#include <p2popt/internal/model_details.h>
#include <p2popt/internal/monitor.h>
#include <p2popt/internal/node_details.h>
#include <p2popt/internal/objective.h>
#include <p2popt/internal/objective_details.h>
#include <p2popt/internal/privacy.h>
#include <p2popt/internal/problem_details.h>
#include <p2popt/internal/reading.h>
#include <p2popt/internal/save.h>
#include <p2popt/internal/statistics.h>
#include <p2popt/internal/suggestion.h>
#include <p2popt/internal/swarm_details.h>
#include <p2popt/internal/table.h>
#include <p2popt/internal/topology_details.h>
#include <p2popt/internal/units.h>
#include <p2popt/internal/verdict_record.h>
#include <p2popt/tables.h>
#include <p2popt/unstable/averager.h>
#include <p2popt/unstable/invitation.h>
#include <p2popt/unstable/kernels.h>
#include <p2popt/unstable/loop_values.h>
#include <p2popt/unstable/method.h>
#include <p2popt/unstable/method_details.h>
#include <p2popt/unstable/oracle.h>
#include <p2popt/unstable/simulator.h>
#include <p2popt/unstable/spec_traits.h>

#endif
