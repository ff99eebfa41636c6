columns: {dose: {}, ward: {codes: [B, A, C]}, level: {}, cases: {}, years: {}, months: {}, status: {codes: [1, 2], event: 2}}
models:
  rate: poisson(cases) ~ ward + offset(log(years))
  log-label: linear(log(months)) ~ dose
  cox: cox(months, status) ~ dose
  interaction: linear(level) ~ dose*years
  logarithm: linear(level) ~ log(years)
