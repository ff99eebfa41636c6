#ifndef P2POPT_EXTENSION_H
#define P2POPT_EXTENSION_H
#include <p2popt.h>
#include <p2popt/aggregator.h>
#include <p2popt/compressor.h>
#include <p2popt/option.h>
#include <p2popt/plugin.h>
#endif
