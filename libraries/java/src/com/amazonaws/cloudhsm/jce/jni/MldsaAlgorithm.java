package com.amazonaws.cloudhsm.jce.jni;

/** The ML-DSA parameter sets that FIPS 204 defines. */
public enum MldsaAlgorithm {
    MlDsa44,
    MlDsa65,
    MlDsa87
}
