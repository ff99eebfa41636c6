/*
 * Compares the words that people type, such as column names, levels, classes and node names. Two words match if they
 * have the same key, which ignores letter case, the Unicode normal form, and the kind of a space.
 */
#ifndef P2PI_WORDS_H
#define P2PI_WORDS_H

#include "core/base/span.h"

/** Sizes of the buffers of a word and of its key. Case folding can triple the length. */
enum { P2PI_WORD = 256, P2PI_WORD_KEY = 3 * P2PI_WORD };

/** Returns the bytes of the first character if it is a space of any kind or a control character, and otherwise 0. */
size_t p2pi_space_length(const char *text);
/** Returns the text after its leading spaces. */
const char *p2pi_skip_spaces(const char *text);

/**
 * Copy a text with blanks for its control characters, and without blanks at its ends. Returns false if it is too long
 * and was cut. An invalid byte becomes U+FFFD.
 */
bool p2pi_word_copy(char word[P2PI_WORD], const char *text);
/**
 * The same, but the result is in NFC, all spaces are blanks, and the apostrophe that keeps a spreadsheet from reading
 * a formula is removed.
 */
bool p2pi_word_clean(char word[P2PI_WORD], const char *text);
/** The clean word after case folding. */
void p2pi_word_key(char key[P2PI_WORD_KEY], const char *text);

/** Returns true if two texts have the same key. */
bool p2pi_words_match(const char *a, const char *b);
/**
 * Returns true if the case of two matching words surely has no meaning, as in North and NORTH. It may have one in
 * symbols, such as the units mW and MW or the genotypes Aa and aa.
 */
bool p2pi_words_are_one(const char *a, const char *b);

/** Returns true if a spreadsheet may evaluate a cell that begins like this text. */
bool p2pi_starts_formula(const char *text);

#endif
