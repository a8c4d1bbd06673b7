package com.amazonaws.cloudhsm.jce.jni;

/** The parameter sets of FIPS 204. */
public enum MldsaAlgorithm {
    MlDsa44,
    MlDsa65,
    MlDsa87
}
