package localhsm.internal;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The settings that an application specifies in code. The keys in {@code options} and {@code logging} are the names
 * that the configuration file uses.
 */
public record Settings(List<String> servers, String caFile, Map<String, Boolean> options, Map<String, String> logging) {
    public static final Settings NONE = new Settings(List.of(), "", Map.of(), Map.of());

    /**
     * Returns the arguments for the native "open" operation. A temporary cluster has its own HSM addresses and CA, so
     * the configured ones are ignored in that case. A {@link ThrowAwayEstate} stores the strict mode property as its
     * own setting, so that a test can change it later.
     */
    public Object[] arguments(boolean isThrowAway) {
        if (!isThrowAway) {
            return new Object[] {Estate.wantsStrictMode() ? 1 : 0, servers, caFile, words(options), words(logging)};
        }
        Map<String, Object> all = new HashMap<>(options);
        all.put("enable_ecdh_without_kdf", Boolean.getBoolean("localhsm.jce.ecdh-without-kdf"));
        all.put("retry_mode",
                Estate.property("localhsm.jce.retry-mode", "standard", "standard|off", "standard or off"));
        all.put("enable_clear_key_extraction_in_software", Boolean.getBoolean("localhsm.jce.clear-key-extraction"));
        return new Object[] {0, List.of(), "", words(all), words(logging)};
    }

    private static List<String> words(Map<String, ?> pairs) {
        List<String> words = new ArrayList<>();
        pairs.forEach((name, value) -> Collections.addAll(words, name, value.toString()));
        return words;
    }
}
