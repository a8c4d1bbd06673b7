package localhsm.internal;

import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Loads the native library: the copy in the jar, or else the installed one. */
final class NativeLibrary {
    private static final String NAME = "libcloudhsm_jce.so";

    private NativeLibrary() {}

    static void load() {
        try {
            loadFromJar();
        } catch (IOException | UnsatisfiedLinkError first) {
            try {
                load(Path.of(Build.LIBRARY_DIRECTORY, NAME));
            } catch (UnsatisfiedLinkError second) {
                throw new InternalException("Failed to load cloudhsm_jce native library. Error: " + first
                        + ". The installed one: " + second.getMessage() + ". It needs glibc, OpenSSL 3, SQLite and"
                        + " cJSON on Linux, and a java.io.tmpdir that can be written and is not mounted noexec");
            }
        }
    }

    @SuppressWarnings("restricted")
    private static void load(Path file) {
        System.load(file.toAbsolutePath().toString());
    }

    /** The file is not needed once it is loaded. */
    private static void loadFromJar() throws IOException {
        Path directory = Files.createTempDirectory("CloudHsmNativeLibraryTemporaryDir");
        Path file = directory.resolve(NAME);
        try (InputStream in = NativeLibrary.class.getResourceAsStream("/native/" + NAME)) {
            if (in == null) {
                throw new IOException("native/" + NAME + " is not on the class path");
            }
            Files.copy(in, file);
            load(file);
        } finally {
            file.toFile().delete();
            directory.toFile().delete();
        }
    }
}
