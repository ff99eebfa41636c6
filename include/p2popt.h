/* libp2popt: decentralised optimisation by compressed gossip. The one header to include. */
#ifndef P2POPT_H
#define P2POPT_H

#include <p2popt/aggregator.h>
#include <p2popt/averager.h>
#include <p2popt/card.h>
#include <p2popt/compressor.h>
#include <p2popt/data.h>
#include <p2popt/filter.h>
#include <p2popt/health.h>
#include <p2popt/kernels.h>
#include <p2popt/launch.h>
#include <p2popt/local.h>
#include <p2popt/meeting.h>
#include <p2popt/method.h>
#include <p2popt/model.h>
#include <p2popt/monitor.h>
#include <p2popt/node.h>
#include <p2popt/objective.h>
#include <p2popt/option.h>
#include <p2popt/pace.h>
#include <p2popt/plugin.h>
#include <p2popt/problem.h>
#include <p2popt/random.h>
#include <p2popt/schema.h>
#include <p2popt/simulator.h>
#include <p2popt/solve.h>
#include <p2popt/status.h>
#include <p2popt/swarm.h>
#include <p2popt/topology.h>
#include <p2popt/vector.h>
#include <p2popt/verdict.h>
#include <p2popt/version.h>

#endif
