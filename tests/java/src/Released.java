import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.spi.ToolProvider;

/**
 * Checks that the jar still has every class and member of the released API, so that existing code compiles and links.
 * The system property "released" names the file that lists that API.
 */
class Released extends Program {
    @Override
    void run() throws Exception {
        List<String> released = Files.readAllLines(Path.of(System.getProperty("released")));
        List<String> arguments = new ArrayList<>(
                List.of("-protected", "-constants", "-cp", System.getProperty("java.class.path")));
        for (String line : released) {
            if (line.startsWith("public ")) {
                arguments.add(line.replaceAll(".* (class|interface) (\\S+).*", "$2"));
            }
        }
        StringWriter now = new StringWriter();
        PrintWriter out = new PrintWriter(now);
        ToolProvider.findFirst("javap").orElseThrow().run(out, out, arguments.toArray(String[]::new));

        Set<String> missing = signatures(released);
        check(missing.size() > 200, "the list was read");
        missing.removeAll(signatures(now.toString().replaceAll("(?m)( \\{|;)$", "").lines().toList()));
        same(Set.of(), missing);
    }

    /** Parses javap output into a set of class declarations and members. Each member is prefixed with its class. */
    private static Set<String> signatures(List<String> lines) {
        Set<String> signatures = new TreeSet<>();
        String owner = "";
        for (String line : lines) {
            if (line.startsWith("public ")) {
                owner = line;
                signatures.add(owner);
            } else if (line.startsWith(" ")) {
                signatures.add(owner + ":" + line);
            }
        }
        return signatures;
    }
}
