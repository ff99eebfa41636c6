/*
 * Accepts the name of an existing file as a topology on the command line. Configurations and meeting offers always
 * require the "file:" prefix.
 */
#ifndef TOPOLOGY_WORD_H
#define TOPOLOGY_WORD_H

/** Returns the word, or "file:" and the word. A built-in graph wins over a file. The result lives until the exit. */
char *topology_word(char *word);

#endif
