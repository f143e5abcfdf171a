"""Every job in every mode. A job (jobs.py) and a mode (modes.py) are one function each; table.py lists them and the refused combinations."""
