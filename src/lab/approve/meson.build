# Registers the signing keys of approvers, and signs token files with them.

approve = static_library('approve', files('approve.c', 'register.c'), kwargs: layer)
