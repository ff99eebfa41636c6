#ifndef P2POPT_TABLES_H
#define P2POPT_TABLES_H
#include <p2popt.h>
#include <p2popt/data.h>
#include <p2popt/model.h>
#include <p2popt/schema.h>
#endif
