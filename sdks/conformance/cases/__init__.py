"""The cases. The runner imports every module of this folder."""
