/*
 * libp2popt: decentralised optimisation by compressed gossip. This header is for a program that solves its problem, or
 * drives a node. p2popt/extension.h adds the interface for own methods, and p2popt/tables.h that for data files.
 */
#ifndef P2POPT_H
#define P2POPT_H

#include <p2popt/averager.h>
#include <p2popt/card.h>
#include <p2popt/health.h>
#include <p2popt/launch.h>
#include <p2popt/local.h>
#include <p2popt/meeting.h>
#include <p2popt/node.h>
#include <p2popt/own_optimiser.h>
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
