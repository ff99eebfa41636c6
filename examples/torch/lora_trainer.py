"""Fine-tunes a language model with LoRA and the Hugging Face Trainer, sending only the adapters' gradients.

Start one process at each site, with the ranks 0, 1 and so on; see p2popt-deploy(7):

    P2POPT_MEET=HOST:PORT P2POPT_SECRET=... P2POPT_NODES=2 P2POPT_RANK=0 python lora_trainer.py FOLDER

The model is tiny and randomly initialised, so nothing is downloaded. Each site teaches it to count through a
different range of tokens. For real work, use `from_pretrained` and your own data set.
"""

import sys

import peft
import torch
import transformers

import p2popt.torch

TOKENS, LENGTH = 16, 8  # tokens per site and per sequence


def sequences_of(rank):
    rows = rank * TOKENS + (torch.arange(TOKENS)[:, None] + torch.arange(LENGTH)) % TOKENS
    return {"input_ids": rows, "labels": rows}


swarm = p2popt.Swarm.launched()
torch.manual_seed(1)  # equal weights at all sites
config = transformers.LlamaConfig(
    vocab_size=TOKENS * len(swarm),
    hidden_size=32,
    intermediate_size=64,
    num_hidden_layers=1,
    num_attention_heads=2,
    initializer_range=0.2,
)
lora = peft.LoraConfig(r=4, target_modules="all-linear", task_type="CAUSAL_LM")
model = peft.get_peft_model(transformers.LlamaForCausalLM(config), lora)

arguments = transformers.TrainingArguments(
    sys.argv[1],
    max_steps=60,
    learning_rate=2e-2,
    per_device_train_batch_size=8,
    seed=swarm.rank,
    save_strategy="no",
    report_to="none",
    use_cpu=True,
)
data = torch.utils.data.StackDataset(**sequences_of(swarm.rank))
transformers.Trainer(model, arguments, train_dataset=data, callbacks=[p2popt.torch.TrainerCallback(swarm)]).train()
model.save_pretrained(sys.argv[1])

with torch.no_grad():
    for rank in range(len(swarm)):
        print(f"loss on the data of site {rank}: {model(**sequences_of(rank)).loss:.4f}")
