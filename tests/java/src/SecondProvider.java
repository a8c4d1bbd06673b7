import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;

/** Creates a provider, closes it, and creates another. */
class SecondProvider extends Program {
    @Override
    void run() throws Exception {
        new CloudHsmProvider().close();
        new CloudHsmProvider().close();
    }
}
