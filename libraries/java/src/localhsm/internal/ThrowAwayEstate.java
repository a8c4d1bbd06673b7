package localhsm.internal;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;

/** An estate in a temporary directory. The native library removes it when the JVM exits. */
public final class ThrowAwayEstate extends Estate {
    /**
     * Providers share an instance if they use the same snapshot file and the same HSM addresses, so each configured
     * cluster gets its own instance.
     */
    private static final Map<List<Object>, ThrowAwayEstate> SHARED = new HashMap<>();
    private static ThrowAwayEstate started;

    private final Set<Session> sessions = Collections.newSetFromMap(new WeakHashMap<>());
    private final Map<String, char[]> users = new LinkedHashMap<>();
    private final String snapshot;
    /** The requested setting, or null to keep the default, which 'localhsm run --strict' can change. */
    private Boolean isStrict = wantsStrictMode() ? Boolean.TRUE : null;
    private boolean hasDefaultProvider;

    private ThrowAwayEstate(String snapshot) {
        super("");
        this.snapshot = snapshot;
        create();
    }

    static synchronized Estate shared(List<String> servers, String snapshot) {
        return SHARED.computeIfAbsent(Arrays.asList(snapshot, Set.copyOf(servers)), key -> {
            ThrowAwayEstate estate = new ThrowAwayEstate(snapshot);
            // Log through the JVM, because the client log is deleted along with the keys. The user needs to know why
            // the keys disappear.
            System.getLogger("localhsm").log(System.Logger.Level.INFO, estate.notice());
            return estate;
        });
    }

    /** Creates a temporary estate that all new providers use until stop() is called. */
    public static synchronized ThrowAwayEstate start() {
        if (started != null) {
            throw new IllegalStateException("A LocalHsm is already running. Close it, or call reset() on it");
        }
        started = new ThrowAwayEstate(null);
        return started;
    }

    static synchronized Estate started() {
        return started;
    }

    public void stop() {
        synchronized (ThrowAwayEstate.class) {
            if (started == this) {
                started = null;
            }
        }
        remove();
    }

    private String notice() {
        return "localhsm is using a temporary estate in " + directory + ". Its keys are deleted when this JVM exits";
    }

    private void create() {
        String parent = Path.of(System.getProperty("java.io.tmpdir")).toAbsolutePath().toString();
        directory = Native.callAlone("make-scratch", parent).text() + "/estate";
        try {
            if (snapshot == null) {
                make();
            } else {
                Native.callAlone("load-estate", directory, snapshot);
            }
            if (isStrict != null) {
                setStrict(isStrict);
            }
        } catch (RuntimeException e) {
            remove();
            throw e;
        }
    }

    private synchronized void remove() {
        sessions.forEach(Session::disconnect);
        Native.callAlone("remove-scratch", Path.of(directory).getParent().toString());
    }

    public synchronized String directory() {
        return directory;
    }

    @Override
    public synchronized void connect(Session session) {
        session.open(directory, true);
        session.note(notice());
        sessions.add(session);
    }

    @Override
    public synchronized boolean addDefaultProvider() {
        boolean isFirst = !hasDefaultProvider;
        hasDefaultProvider = true;
        return isFirst;
    }

    @Override
    public synchronized void removeDefaultProvider() {
        hasDefaultProvider = false;
    }

    /** Turns strict mode on or off. The setting is preserved by reset(). */
    public synchronized void setStrict(boolean isOn) {
        Native.callAlone("set-strict", directory, isOn ? "on" : "off");
        isStrict = isOn;
    }

    @Override
    public synchronized void welcome(String name, char[] password) {
        if (lacksUser()) {
            addUser(name, password);
        }
    }

    public synchronized void addUser(String name, char[] password) {
        Native.callAlone("add-user", directory, name, password);
        users.put(name.toLowerCase(Locale.ROOT), password.clone());
    }

    /** Re-creates the cluster with the same users, and logs the connected providers in again. */
    public synchronized void reset() {
        remove();
        create();
        new LinkedHashMap<>(users).forEach(this::addUser);
        for (Session session : sessions) {
            session.reopen(directory, name -> users.get(name.toLowerCase(Locale.ROOT)));
        }
    }
}
