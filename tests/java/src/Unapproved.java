/** Makes a key that FIPS mode forbids. */
class Unapproved extends Program {
    @Override
    void run() throws Exception {
        same("DESede", generate(hsm(), "DESede", "LABEL", "unapproved").getAlgorithm());
    }
}
