package localhsm.internal;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.nio.file.Files;
import java.nio.file.Path;

/** The estate that a provider connects to: here a lasting one. */
public class Estate {
    static final String PROPERTY = "localhsm.jce.estate";

    /** "": the one that the environment names. */
    String directory;
    /** Whether the next login makes its user. */
    boolean lacksUser;

    Estate(String directory) {
        this.directory = directory;
    }

    /** docs/java.md has these rules as a table. */
    public static Estate select(Settings settings) {
        String named = System.getProperty(PROPERTY, "");
        Estate started = ThrowAwayEstate.started();
        if (started != null) {
            return started;
        }
        if (named.isEmpty()) {
            return isConfigured(settings) ? new Estate("") : ThrowAwayEstate.shared(settings.servers(), null);
        }
        if (named.equals("memory")) {
            return ThrowAwayEstate.shared(settings.servers(), null);
        }
        if (Files.isRegularFile(Path.of(named))) {
            return ThrowAwayEstate.shared(settings.servers(), named);
        }
        Estate kept = new Estate(named);
        if (!Files.exists(Path.of(named, "client", "etc", "cloudhsm-cli.cfg")) && settings.servers().isEmpty()) {
            kept.make();
        }
        return kept;
    }

    private static boolean isConfigured(Settings settings) {
        return isSet("LOCALHSM_HOME")
                || isSet("CLOUDHSM_CONFIG_FILENAME")
                || Files.isRegularFile(Path.of(settings.caFile()))
                || Native.callAlone("is-configured").flag();
    }

    private static boolean isSet(String variable) {
        return !System.getenv().getOrDefault(variable, "").isEmpty();
    }

    private static String property(String name, String otherwise, String pattern, String allowed) {
        String value = System.getProperty(name, otherwise);
        if (!value.matches(pattern)) {
            String text = "The property " + name + " is '" + value + "'. Set it to " + allowed;
            throw new Refusal("USAGE", text, "").unchecked();
        }
        return value;
    }

    final void make() {
        String mode = property("localhsm.jce.mode", "FIPS", "(NON_)?FIPS", "FIPS or NON_FIPS");
        String hsms = property("localhsm.jce.hsms", "2", "[1-9][0-9]?", "a number of HSMs, such as 2");
        lacksUser = Native.callAlone("make-estate", directory, mode, Integer.parseInt(hsms)).flag();
    }

    public void connect(Session session) {
        session.open(directory, false);
    }

    public synchronized void addUser(String name, char[] password) {
        Native.callAlone("add-user", directory, name, password);
        lacksUser = false;
    }

    /** Before each login. */
    public synchronized void welcome(String name, char[] password) {
        if (lacksUser) {
            addUser(name, password);
        }
    }
}
