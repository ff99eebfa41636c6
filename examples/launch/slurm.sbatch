#!/bin/sh
# Three nodes on three machines. Rank I reads site-I.csv. After scancel or a requeue, the job resumes.
#     sbatch slurm.sbatch [OPTION]...
#SBATCH --nodes=3
#SBATCH --requeue
#SBATCH --open-mode=append
srun --mpi=pmix p2popt node 'site-{rank}.csv' --label outcome --output model \
    --allow-disclosure --checkpoint checkpoints --resume=auto "$@"
