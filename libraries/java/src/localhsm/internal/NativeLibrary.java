package localhsm.internal;

import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;

/**
 * Loads the native library from the JAR file, or falls back to an installed copy. If neither works, the error message
 * explains why.
 */
final class NativeLibrary {
    private static final String NAME = "libcloudhsm_jce.so";
    private static final String USE_A_CONTAINER = "Run the JVM in a Linux container that meets these requirements."
            + " See docs/containers.md in the localhsm manual";

    /**
     * The reason that loading failed, or null on success. We save the message because only the first caller would see
     * an exception from the static initializer.
     */
    private static final String FAILURE = load();

    private NativeLibrary() {}

    static void require() {
        if (FAILURE != null) {
            throw new InternalException("Failed to load cloudhsm_jce native library. Error: " + FAILURE);
        }
    }

    /**
     * The native library's system requirements, as recorded by make-jar.sh. {@code beside} names the shared library
     * that the JAR file bundles as a dependency, or is empty. {@code glibc} is empty if the native library was built
     * with a different C library.
     */
    private record Needs(String beside, String glibc, String libraries) {
        static Needs read() throws IOException {
            Properties all = new Properties();
            try (InputStream in = open("needs.properties")) {
                all.load(in);
            }
            return new Needs(all.getProperty("beside"), all.getProperty("glibc"), all.getProperty("libraries"));
        }

        String describe() {
            return "This localhsm JAR file needs Linux on " + Build.ARCHITECTURE
                    + (glibc.isEmpty() ? "" : " with glibc " + glibc + " or later")
                    + (libraries.isEmpty() ? "" : ", and " + libraries.replace(" ", ", "));
        }
    }

    private static String load() {
        Needs needs;
        try {
            needs = Needs.read();
        } catch (IOException e) {
            return loadInstalled() ? null
                    : e.getMessage() + ". Keep the 'native' directory when you repackage the JAR file";
        }
        String system = describeUnsupportedSystem(needs);
        if (system != null) {
            return "This system " + system + ". " + needs.describe() + ". " + USE_A_CONTAINER;
        }
        try {
            loadFromJar(needs);
            return null;
        } catch (IOException | UnsatisfiedLinkError e) {
            return loadInstalled() ? null : explain(e, needs);
        }
    }

    /**
     * Describes this system if the native library can't run on it, or returns null. We check before loading, because
     * the JVM reports an incompatible library as a missing file.
     */
    private static String describeUnsupportedSystem(Needs needs) {
        String name = System.getProperty("os.name");
        String architecture = System.getProperty("os.arch");
        if (!name.equals("Linux") || !architecture.equals(Build.ARCHITECTURE)) {
            return "is " + name + " on " + architecture;
        }
        return !needs.glibc().isEmpty() && hasMusl() ? "uses the musl C library, as Alpine Linux does" : null;
    }

    private static boolean hasMusl() {
        try {
            return Files.readString(Path.of("/proc/self/maps"), StandardCharsets.ISO_8859_1).contains("/ld-musl-");
        } catch (IOException e) {
            return false;
        }
    }

    private static String explain(Throwable error, Needs needs) {
        String text = String.valueOf(error.getMessage());
        String directory = "java.io.tmpdir (" + System.getProperty("java.io.tmpdir") + ")";
        String useAnother = ". Start the JVM with -Djava.io.tmpdir=DIRECTORY to use another directory";
        if (error instanceof IOException) {
            return "The library cannot be unpacked into " + directory + ": " + error + useAnother;
        }
        if (text.contains("GLIBC_")) {
            return "This system's glibc is too old. " + needs.describe() + ". " + USE_A_CONTAINER + " (" + text
                    + ")";
        }
        if (text.contains("failed to map segment")) {
            return "Libraries cannot run from " + directory + ", which is probably mounted noexec" + useAnother + " ("
                    + text + ")";
        }
        return text + ". " + needs.describe() + ". Also, " + directory + " must not be mounted noexec. "
                + USE_A_CONTAINER;
    }

    @SuppressWarnings("restricted")
    private static void load(Path file) {
        System.load(file.toAbsolutePath().toString());
    }

    private static InputStream open(String name) throws IOException {
        InputStream in = NativeLibrary.class.getResourceAsStream("/native/" + name);
        if (in == null) {
            throw new IOException("native/" + name + " is not on the class path");
        }
        return in;
    }

    /**
     * Extracts the libraries to a temporary directory, loads them, and deletes the files. We load the bundled
     * dependency explicitly, because an rpath to that directory would be unsafe. After the directory is deleted, any
     * user could re-create it and put a malicious library there.
     */
    private static void loadFromJar(Needs needs) throws IOException {
        Path directory = Files.createTempDirectory("CloudHsmNativeLibraryTemporaryDir");
        List<String> names = needs.beside().isEmpty() ? List.of(NAME) : List.of(needs.beside(), NAME);
        try {
            for (String name : names) {
                try (InputStream in = open(name)) {
                    Files.copy(in, directory.resolve(name));
                }
                load(directory.resolve(name));
            }
        } finally {
            for (String name : names) {
                directory.resolve(name).toFile().delete();
            }
            directory.toFile().delete();
        }
    }

    /**
     * Tries to load an installed native library. Looks first in the installation that contains the JAR file, and then
     * in the library directory that was configured at build time.
     */
    private static boolean loadInstalled() {
        List<Path> files = new ArrayList<>();
        Path jar = findJar();
        if (jar != null && Files.exists(jar.resolveSibling("../bin/localhsm"))) {
            files.add(jar.resolveSibling("../lib/" + NAME));
        }
        files.add(Path.of(Build.LIBRARY_DIRECTORY, NAME));
        for (Path file : files) {
            try {
                load(file);
                return true;
            } catch (UnsatisfiedLinkError e) {
                // Ignore this error, because the caller reports why the bundled library failed to load.
            }
        }
        return false;
    }

    /** Returns the path of the JAR file that contains this class, or null if the class wasn't loaded from a file. */
    private static Path findJar() {
        CodeSource source = NativeLibrary.class.getProtectionDomain().getCodeSource();
        if (source == null || source.getLocation() == null) {
            return null;
        }
        try {
            return Path.of(source.getLocation().toURI()).toRealPath();
        } catch (IOException | URISyntaxException | IllegalArgumentException | FileSystemNotFoundException e) {
            return null;
        }
    }
}
