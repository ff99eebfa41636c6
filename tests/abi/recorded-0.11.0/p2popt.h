#ifndef P2POPT_H
#define P2POPT_H
#include <p2popt/coupled.h>
#include <p2popt/health.h>
#include <p2popt/launch.h>
#include <p2popt/layer.h>
#include <p2popt/loop.h>
#include <p2popt/node.h>
#include <p2popt/problem.h>
#include <p2popt/random.h>
#include <p2popt/solve.h>
#include <p2popt/status.h>
#include <p2popt/swarm.h>
#include <p2popt/topology.h>
#include <p2popt/vector.h>
#include <p2popt/verdict.h>
#include <p2popt/version.h>
#endif
