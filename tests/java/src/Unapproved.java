/** Generates a 3DES key, which FIPS mode doesn't allow. */
class Unapproved extends Program {
    @Override
    void run() throws Exception {
        same("DESede", generate(hsm(), "DESede", "LABEL", "unapproved").getAlgorithm());
    }
}
