/* On the command line, the name of an existing file is a topology. Descriptions and offers always need "file:". */
#ifndef TOPOLOGY_WORD_H
#define TOPOLOGY_WORD_H

/** Returns the word, or "file:" and the word. A built-in graph wins over a file. The result lives until the exit. */
char *topology_word(char *word);

#endif
