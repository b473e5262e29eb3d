import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.security.auth.SslEngineFactory;

/**
 * Reads the name of a factory from each line of its input, and prints the CAs that the factory trusts. A new name creates a
 * factory, as Kafka does for each listener and client. The arguments are the class, the key store and the trust store.
 */
public class TrustedCAs {
    public static void main(String[] args) throws Exception {
        Map<String, Object> configs = new ConfigDef().withClientSslSupport().parse(Map.of(
            "ssl.keystore.type", "PEM", "ssl.keystore.location", args[1],
            "ssl.truststore.type", "PEM", "ssl.truststore.location", args[2]));
        Map<String, SslEngineFactory> factories = new HashMap<>();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String name = input.readLine(); name != null; name = input.readLine()) {
            if (!factories.containsKey(name)) {
                SslEngineFactory factory = Class.forName(args[0]).asSubclass(SslEngineFactory.class).getConstructor().newInstance();
                factory.configure(configs);
                factories.put(name, factory);
            }
            KeyStore trusted = factories.get(name).truststore();
            Set<String> subjects = new TreeSet<>();
            for (String alias : Collections.list(trusted.aliases())) {
                subjects.add(((X509Certificate) trusted.getCertificate(alias)).getSubjectX500Principal().getName());
            }
            System.out.println(String.join(" ", subjects));
        }
    }
}
