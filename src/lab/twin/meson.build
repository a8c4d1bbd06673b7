# Creates twins, and stores the real values that they were built from.

sources = files(
  'json.c',
  'page.c',
  'password.c',
  'facts/facts.c',
  'facts/gaps.c',
  'facts/origin.c',
  'write/cluster.c',
  'write/material.c',
  'write/share.c',
  'write/write.c',
)
twin = static_library('twin', sources, kwargs: layer)
