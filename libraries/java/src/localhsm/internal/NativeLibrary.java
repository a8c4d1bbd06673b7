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

/** Loads the native library: the copy in the jar, or else the installed one. Says why if neither runs here. */
final class NativeLibrary {
    private static final String NAME = "libcloudhsm_jce.so";
    private static final String USE_A_CONTAINER = "Run the JVM in a Linux container that has these: see"
            + " docs/containers.md in the manual of localhsm";

    /** Null once the library is loaded. An exception of the initializer would reach only the first caller. */
    private static final String FAILURE = load();

    private NativeLibrary() {}

    static void require() {
        if (FAILURE != null) {
            throw new InternalException("Failed to load cloudhsm_jce native library. Error: " + FAILURE);
        }
    }

    /** What make-jar.sh has read from the libraries. glibc is empty if they were built with another C library. */
    private record Needs(String beside, String glibc, String libraries) {
        static Needs read() throws IOException {
            Properties all = new Properties();
            try (InputStream in = open("needs.properties")) {
                all.load(in);
            }
            return new Needs(all.getProperty("beside"), all.getProperty("glibc"), all.getProperty("libraries"));
        }

        String describe() {
            return "This jar of localhsm needs Linux on " + Build.ARCHITECTURE
                    + (glibc.isEmpty() ? "" : " with glibc " + glibc + " or later")
                    + (libraries.isEmpty() ? "" : ", and " + libraries.replace(" ", ", "));
        }
    }

    private static String load() {
        Needs needs;
        try {
            needs = Needs.read();
        } catch (IOException e) {
            return loadInstalled() ? null : e.getMessage() + ". Keep the folder native when you repack the jar";
        }
        String system = otherSystem(needs);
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

    /** Asked first, because the JVM reports a foreign library as a missing file. */
    private static String otherSystem(Needs needs) {
        String name = System.getProperty("os.name");
        String architecture = System.getProperty("os.arch");
        if (!name.equals("Linux") || !architecture.equals(Build.ARCHITECTURE)) {
            return "is " + name + " on " + architecture;
        }
        return !needs.glibc().isEmpty() && hasMusl() ? "has the C library musl, as Alpine does" : null;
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
            return "The glibc of this system is too old. " + needs.describe() + ". " + USE_A_CONTAINER + " (" + text
                    + ")";
        }
        if (text.contains("failed to map segment")) {
            return "Libraries cannot run from " + directory + ", which is probably mounted noexec" + useAnother + " ("
                    + text + ")";
        }
        return text + ". " + needs.describe() + ", and a " + directory + " that is not mounted noexec. "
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
     * The files are not needed once they are loaded. The library has no run path to find the one beside it: that would
     * name a directory that any user can create again.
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

    /** Tries the prefix that the jar is in, and then that of the build. */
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
                // The caller reports why the copy in the jar failed.
            }
        }
        return false;
    }

    /** Null unless the class came from a file. */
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
