# Writes the invented table trial.csv, and the fits of R for tests/swarm/models.sh: Rscript make.R
set.seed(1)
n <- 240
d <- data.frame(centre = rep(c("bonn", "hof", "ulm"), c(120, 50, 70)), year = sample(2001:2020, n, TRUE),
                dose = round(rexp(n), 2), ward = sample(c("A", "B", "C"), n, TRUE),
                w = sample(1:4, n, TRUE), years = round(runif(n, 50, 900)), tries = sample(1:9, n, TRUE))
score <- 0.05 * (d$year - 2010) - 0.4 * d$dose + 0.6 * (d$ward == "B") + 0.5 * (d$centre == "hof")
d$shift <- round(rnorm(n, 0, 0.3), 2)
d$level <- round(score + d$shift + rnorm(n), 2)
d$ill <- rbinom(n, 1, plogis(score))
d$hits <- rbinom(n, d$tries, plogis(score))
d$cases <- rpois(n, d$years * 0.05 * exp(score))
d$months <- ceiling(rexp(n, 0.2 * exp(score)))
d$status <- 1 + rbinom(n, 1, 0.7)
write.csv(d, "trial.csv", row.names = FALSE, quote = FALSE)

# Each line has a term and its estimate, or a row and its prediction.
record <- function(name, fit, predictions) {
    terms <- sub("^(ward|centre|site)", "\\1=", sub("(Intercept)", "intercept", names(coef(fit)), fixed = TRUE))
    writeLines(c(sprintf("%s %.15g", terms, coef(fit)), sprintf("row%d %.15g", 1:3, predictions[1:3])), paste0(name, ".txt"))
}
exact_glm <- function(name, formula, family, weights) {
    d$prior <- weights
    fit <- glm(formula, family, d, weights = prior, control = list(epsilon = 1e-14))
    record(name, fit, fitted(fit))
}
fit <- lm(level ~ year + dose + ward + offset(shift), d, weights = w)
record("linear", fit, fitted(fit))
exact_glm("poisson", cases ~ year + dose + ward + offset(log(years)), poisson, d$w)
exact_glm("trials", cbind(hits, tries - hits) ~ year + dose + ward, binomial, d$w)
d$ward <- relevel(factor(d$ward), "C")
d$site <- relevel(factor(d$centre), "hof")
exact_glm("sites", ill ~ year + dose + ward + site, binomial, rep(1, n))
