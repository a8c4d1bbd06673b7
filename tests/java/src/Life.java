import java.util.stream.Stream;
import javax.crypto.Mac;

/** Adds a token key, prints the number of such keys, and exits in the way that the system property "end" selects. */
class Life extends Program {
    @Override
    void run() throws Exception {
        Mac mac = Mac.getInstance("AESCMAC", hsm());
        mac.init(aes("life", true));
        System.out.println(keyStore().getKeys(map("LABEL", "life")).size());
        switch (System.getProperty("end", "")) {
            case "wait" -> System.in.read();
            case "hook" -> Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                for (int i = 0; i < 5000; i++) {
                    mac.doFinal();
                }
                System.out.println("hook");
            }));
            case "halt" -> {
                new Thread(() -> Stream.generate(mac::doFinal).forEach(code -> same(16, code.length))).start();
                Thread.sleep(50);
                Runtime.getRuntime().halt(0);
            }
            default -> { }
        }
    }
}
