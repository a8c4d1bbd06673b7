package localhsm.junit;

import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.nio.file.Path;
import java.security.Provider;
import java.security.Security;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import localhsm.internal.Native;
import localhsm.internal.ThrowAwayEstate;

/**
 * Runs a temporary simulated cluster for a test. Every provider that is created while this object is open connects to
 * that cluster, regardless of its configuration. This class doesn't depend on a test framework.
 *
 * <pre>
 * try (LocalHsm hsm = LocalHsm.start().user("alice", "Passw0rd!")) {
 *     hsm.fault(LocalHsm.Fault.UNREACHABLE);
 * }
 * </pre>
 */
public final class LocalHsm implements AutoCloseable {
    /** The faults that a test can inject and later clear. See localhsm-fault-set(1). */
    public enum Fault {
        UNREACHABLE,
        LOST_WRITE,
        SLOW,
        THROTTLED,
        LOST_ANSWER,
        REFUSES
    }

    private static final int AMOUNT_MAX = 1_000_000_000;

    private final List<Provider> registeredBefore = List.of(Security.getProviders());
    private ThrowAwayEstate estate = ThrowAwayEstate.start();

    private LocalHsm() {}

    public static LocalHsm start() {
        return new LocalHsm();
    }

    private ThrowAwayEstate running() {
        if (estate == null) {
            throw new IllegalStateException("This LocalHsm is closed. Start another one");
        }
        return estate;
    }

    /** Adds a crypto user. */
    public LocalHsm user(String name, String password) {
        running().addUser(Objects.requireNonNull(name), password.toCharArray());
        return this;
    }

    /**
     * Turns strict mode on or off. Strict mode rejects requests that localhsm accepts by default but that AWS might
     * reject.
     */
    public LocalHsm strict(boolean isOn) {
        running().setStrict(isOn);
        return this;
    }

    /** Injects a fault into all HSMs until {@link #clearFaults} is called. */
    public LocalHsm fault(Fault fault) {
        return fault(fault, Integer.MAX_VALUE);
    }

    /** Injects a fault into the given number of HSMs. */
    public LocalHsm fault(Fault fault, int hsms) {
        Native.callAlone("set-fault", running().directory(), fault.name(), 0, Math.max(hsms, 0));
        return this;
    }

    /** Throttles the given number of requests. Each retry by the provider counts as a request. */
    public LocalHsm throttle(int requests) {
        return faultWithAmount(Fault.THROTTLED, requests, "number of requests");
    }

    /** Drops the responses to the given number of requests that change token keys. The changes still take effect. */
    public LocalHsm loseAnswers(int requests) {
        return faultWithAmount(Fault.LOST_ANSWER, requests, "number of requests");
    }

    /** Delays every response until {@link #clearFaults} is called. */
    public LocalHsm slow(Duration delay) {
        return faultWithAmount(Fault.SLOW, delay.toMillis(), "delay in milliseconds");
    }

    private LocalHsm faultWithAmount(Fault fault, long amount, String name) {
        if (amount < 1 || amount > AMOUNT_MAX) {
            throw new IllegalArgumentException("The " + name + " must be from 1 to " + AMOUNT_MAX + ", not " + amount);
        }
        Native.callAlone("set-fault", running().directory(), fault.name(), amount, Integer.MAX_VALUE);
        return this;
    }

    public LocalHsm clearFaults() {
        Native.callAlone("clear-faults", running().directory());
        return this;
    }

    /** Removes all keys and faults. Only the users that this class created are kept and stay logged in. */
    public LocalHsm reset() {
        running().reset();
        return this;
    }

    /**
     * Returns the directory to set as LOCALHSM_HOME so that command-line tools use this cluster. The directory changes
     * after {@link #reset}.
     */
    public Path home() {
        return Path.of(running().directory());
    }

    /**
     * Deletes the temporary cluster, and unregisters any CloudHSM providers that were registered after {@link #start}.
     */
    @Override
    public void close() {
        if (estate == null) {
            return;
        }
        for (Provider provider : Security.getProviders()) {
            if (provider instanceof CloudHsmProvider && registeredBefore.stream().noneMatch(old -> old == provider)) {
                Security.removeProvider(provider.getName());
            }
        }
        estate.stop();
        estate = null;
    }
}
