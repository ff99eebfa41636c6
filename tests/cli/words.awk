# awk -v rows=N -v features=D -v words=K -f words.awk: LIBSVM rows of words with a power law, and two classes.
function uniform() {
    state = state * 16807 % 2147483647
    return state / 2147483647
}
BEGIN {
    state = 1
    for (i = 0; i < rows; i++) {
        line = ""
        score = word = 0
        for (k = 1; k <= words; k++) {
            drawn = int(30 * (features / 30 + 1) ^ ((k - uniform()) / words)) - 29
            word = drawn > word ? drawn : word + 1
            if (i == 0 && k == words) word = features
            line = line sprintf(" %d:%.4f", word, words ^ -0.5)
            score += 4 * sin(word * word) / sqrt(words)
        }
        print (uniform() < 1 / (1 + exp(-score)) ? 1 : -1) line
    }
}
