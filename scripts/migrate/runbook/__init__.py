"""Migrates the users and keys of an AWS CloudHSM cluster as plan.json describes, and verifies each key.

This program has run only against the localhsm simulator, never against AWS. Read it and rehearse it before you use
--real.

To learn what a run can change, start with two modules: gate.py, which every change passes through, and the module of
the plan's migration method, which begins with a list of its changes. That module is in_place.py, or the one whose name
begins with "to_". main.py shows the order of a run. The other modules are shared by several methods, so they have some
functions and options that this method doesn't use.

The code follows these rules:

1. Only host.py starts processes. Every aws or cloudhsm-cli command is either on a list of read-only commands or runs
   inside Gate.change. gate.py lists the exceptions, which only read or log in, and the three rules that make a change
   safe while other people use the account.
2. A command that failed may still have taken effect. A command that creates something is therefore repeated only if
   AWS rejected it, a list shows that it had no effect, or a duplicate is harmless, as it is for a temporary key. A
   change is done when every HSM shows it. Saved progress is checked against the clusters before it is used.
3. A run deletes only what it created: its own files and, if the method needs them, temporary keys and a temporary
   HSM. A random token or a saved ID proves that. A description or a derived tag doesn't.
4. Attributes that would make a mistake permanent are set after the key is verified, unless that would need more quorum
   approvals.
5. Passwords travel only through pipes and the environment of cloudhsm-cli. A rejected password is not tried again.
6. One failed key doesn't stop the others, but repeated failures stop the export of similar keys. Cleanup runs after
   every exception and signal.
7. One page, the terms, says who will control the keys (terms.py). The run reads that back before an irreversible step.

The inventory is the directory that the script "collect" saves. Identifiers call a migration method a "route".
"""
