import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import javax.net.ssl.SSLEngine;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.auth.SslEngineFactory;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the key store and the trust store, which are PEM files, for each new connection, and uses them if they
 * changed. With Kafka's own factory, listeners read their files again only when an option of the broker is set, and
 * connections to the controllers only when the node restarts (KAFKA-20025).
 *
 * <p>While a file is missing, invalid or being replaced, the last valid ones are used. All factories of a process share
 * these files, because Kafka creates a factory for each of its clients, such as a replica fetcher. A new factory has
 * loaded nothing yet, and an idle factory may have loaded its certificates before a CA was replaced.
 *
 * <p>It has to be a single class: only its own file is on the class path.
 */
public final class ReloadingSslEngineFactory implements SslEngineFactory {
    private static final Logger log = LoggerFactory.getLogger(ReloadingSslEngineFactory.class);

    private static final String KEY_STORE = "ssl.keystore.location";
    private static final String TRUST_STORE = "ssl.truststore.location";

    /** The last valid content of the files, by their paths. */
    private static final Map<String, Map<String, Password>> VALID = new ConcurrentHashMap<>();
    /** The logged problem with the files, by their paths, until they are valid again. */
    private static final Map<String, String> PROBLEMS = new ConcurrentHashMap<>();

    private Map<String, ?> configs;
    private String paths;
    /** The content that current uses, and the last content that could not be loaded. */
    private Map<String, Password> loaded, rejected;
    private SslEngineFactory current;

    @Override
    public synchronized void configure(Map<String, ?> configs) {
        this.configs = configs;
        paths = configs.get(KEY_STORE) + " and " + configs.get(TRUST_STORE);
        latest();
    }

    private synchronized SslEngineFactory latest() {
        try {
            Map<String, Password> found = read();
            boolean isNew = !found.equals(loaded) && !found.equals(rejected);
            // If they differ when read again, they are being replaced, and the next connection uses them.
            if (isNew && (!VALID.containsKey(paths) || found.equals(read()))) {
                rejected = found; // stays if load throws
                load(found);
            }
            if (found.equals(loaded)) {
                rejected = null;
                if (!found.equals(VALID.put(paths, found))) {
                    log.info("Loaded the certificates in {}", paths);
                }
                PROBLEMS.remove(paths);
                return current;
            }
        } catch (IOException | RuntimeException e) {
            if (!VALID.containsKey(paths)) {
                throw new KafkaException("Cannot load the certificates in " + paths, e);
            }
            if (!e.toString().equals(PROBLEMS.put(paths, e.toString()))) {
                log.warn("Cannot load the certificates in {}. New connections use the previous ones until this is corrected", paths, e);
            }
        }
        if (!VALID.get(paths).equals(loaded)) {
            load(VALID.get(paths));
        }
        return current;
    }

    /** Returns the content of the files, by the options that take it in place of a path (KIP-651). */
    private Map<String, Password> read() throws IOException {
        Map<String, Password> found = new HashMap<>();
        if (configs.get(KEY_STORE) != null) {
            Password pem = new Password(Files.readString(Path.of((String) configs.get(KEY_STORE))));
            found.put("ssl.keystore.key", pem);
            found.put("ssl.keystore.certificate.chain", pem);
        }
        if (configs.get(TRUST_STORE) != null) {
            found.put("ssl.truststore.certificates", new Password(Files.readString(Path.of((String) configs.get(TRUST_STORE)))));
        }
        return found;
    }

    private void load(Map<String, Password> content) {
        Map<String, Object> options = new HashMap<>(configs);
        options.remove(KEY_STORE);
        options.remove(TRUST_STORE);
        options.putAll(content);
        SslEngineFactory next = new DefaultSslEngineFactory();
        next.configure(options);
        current = next;
        loaded = content;
    }

    @Override
    public SSLEngine createClientSslEngine(String peerHost, int peerPort, String endpointIdentification) {
        return latest().createClientSslEngine(peerHost, peerPort, endpointIdentification);
    }

    @Override
    public SSLEngine createServerSslEngine(String peerHost, int peerPort) {
        return latest().createServerSslEngine(peerHost, peerPort);
    }

    /** Changed files need no new factory. Kafka asks whenever an option of the broker is set, such as a throttle. */
    @Override
    public boolean shouldBeRebuilt(Map<String, Object> nextConfigs) {
        return !nextConfigs.equals(configs);
    }

    @Override
    public Set<String> reconfigurableConfigs() {
        return latest().reconfigurableConfigs();
    }

    @Override
    public KeyStore keystore() {
        return latest().keystore();
    }

    @Override
    public KeyStore truststore() {
        return latest().truststore();
    }

    /** There is nothing to release, and another thread may still be opening a connection. */
    @Override
    public void close() {
    }
}
