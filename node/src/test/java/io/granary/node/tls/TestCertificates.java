package io.granary.node.tls;

import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * A certificate authority in a folder, and certificates that it signs. OpenSSL creates further ones with the same commands that operators
 * use, so a test that asks for them needs the tag {@code system}.
 */
public final class TestCertificates {

    private static final long RUN_SECONDS_MAX = 60;
    private static final String PASSWORD = "secret";

    private final Path folder;

    private TestCertificates(Path folder) {
        this.folder = folder;
    }

    /** Writes an authority and the certificates {@code node} and {@code client} with their keys. This needs only the JDK. */
    public static TestCertificates in(Path folder) {
        TestCertificates certificates = new TestCertificates(folder);
        try {
            for (String name : List.of("ca", "node", "client")) {
                certificates.write(name + ".crt", pem("CERTIFICATE", Usual.KEYS.getCertificate(name).getEncoded()));
                certificates.write(name + ".key", pem("PRIVATE KEY", Usual.KEYS.getKey(name, password()).getEncoded()));
            }
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
        return certificates;
    }

    private static String pem(String label, byte[] content) {
        return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
                .formatted(label, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content));
    }

    /** The keys and certificates of {@link #in}. Keytool takes seconds, so all JVMs of a checkout share them for an hour. */
    private static final class Usual {

        static final KeyStore KEYS = load(Path.of("../target/test-keys.p12"));

        private static KeyStore load(Path file) {
            try {
                if (Math.abs(System.currentTimeMillis() - file.toFile().lastModified()) > TimeUnit.HOURS.toMillis(1)) {
                    create(file);
                }
                return KeyStore.getInstance(file.toFile(), password());
            } catch (GeneralSecurityException | IOException e) {
                throw new IllegalStateException(e);
            }
        }

        private static void create(Path file) throws IOException {
            Path folder = Files.createTempDirectory(Files.createDirectories(file.getParent()), "test-keys");
            keytool(folder, "-alias", "ca", "-dname", "CN=ca of a test", "-ext", "BasicConstraints:critical");
            keytool(folder, "-alias", "node", "-dname", "CN=node", "-signer", "ca");
            keytool(folder, "-alias", "client", "-dname", "CN=client", "-signer", "ca");
            Files.move(folder.resolve("keys.p12"), file, StandardCopyOption.ATOMIC_MOVE);
            Files.delete(folder);
        }

        private static void keytool(Path folder, String... arguments) {
            run(folder, Path.of(System.getProperty("java.home"), "bin", "keytool"), Stream.concat(Stream.of(
                    // each use of a key would calculate 10,000 hashes of the password
                    "-J-Dkeystore.pkcs12.keyPbeIterationCount=1", "-J-Dkeystore.pkcs12.certPbeIterationCount=1",
                    "-J-Dkeystore.pkcs12.macIterationCount=1",
                    "-J-XX:TieredStopAtLevel=1", "-genkeypair", "-keyalg", "RSA", "-keysize", "2048", "-validity", "2",
                    "-keystore", "keys.p12", "-storepass", PASSWORD), Stream.of(arguments)).toList());
        }
    }

    /** Creates an authority with a self-signed certificate. */
    void authority(String name) {
        openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=" + name + " of a test",
                "-keyout", name + ".key", "-out", name + ".crt");
    }

    /** Creates an authority with a key of the given kind, as {@code openssl req -newkey} takes it. */
    void authorityWithKey(String name, String key) {
        openssl(withKey(key, "req", "-x509", "-nodes", "-days", "2", "-subj", "/CN=" + name + " of a test",
                "-keyout", name + ".key", "-out", name + ".crt"));
    }

    private static String[] withKey(String key, String... arguments) {
        List<String> command = new ArrayList<>(List.of(arguments));
        command.add("-newkey");
        command.addAll(List.of(key.split(" ")));
        return command.toArray(String[]::new);
    }

    /** Creates an authority whose certificate is valid from one moment to the other: {@code 20200101000000Z}. */
    void authority(String name, String from, String until, String issuer) {
        request(name, "/CN=" + name + " of a test", "rsa:2048");
        write(name + ".cnf", """
                [ca]
                default_ca = issuer
                [issuer]
                database = %1$s.index
                new_certs_dir = .
                default_md = sha256
                policy = any
                rand_serial = yes
                [any]
                commonName = supplied
                [authority]
                basicConstraints = critical, CA:TRUE
                """.formatted(name));
        write(name + ".index", "");
        List<String> signed = issuer.equals(name) ? List.of("-selfsign", "-keyfile", name + ".key")
                : List.of("-cert", issuer + ".crt", "-keyfile", issuer + ".key");
        List<String> command = new ArrayList<>(List.of("ca", "-batch", "-notext", "-config", name + ".cnf", "-extensions", "authority",
                "-in", name + ".csr", "-out", name + ".crt", "-startdate", from, "-enddate", until));
        command.addAll(signed);
        openssl(command.toArray(String[]::new));
    }

    /** Creates a certificate {@code name.crt} with its key {@code name.key}. */
    void issue(String name, String authority) {
        issue(name, "/CN=" + name, authority);
    }

    /** Creates a certificate for a subject in OpenSSL's form, such as {@code /O=shop/CN=till}. */
    void issue(String name, String subject, String authority) {
        request(name, subject, "rsa:2048");
        sign(name, authority);
    }

    /** Creates a certificate of the usual authority with alternative names, such as {@code DNS:example.com,IP:127.0.0.2}. */
    public void issueForHosts(String name, String hosts) {
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2", "-subj", "/CN=" + name,
                "-addext", "subjectAltName=" + hosts, "-addext", "basicConstraints=CA:FALSE", "-CA", "ca.crt", "-CAkey", "ca.key",
                "-keyout", name + ".key", "-out", name + ".crt");
    }

    /** Creates a certificate with a key of the given kind, as {@code openssl req -newkey} takes it. */
    void issueWithKey(String name, String key, String authority) {
        request(name, "/CN=" + name, key);
        sign(name, authority);
    }

    private void sign(String name, String authority) {
        openssl("x509", "-req", "-days", "2", "-in", name + ".csr", "-CA", authority + ".crt", "-CAkey", authority + ".key",
                "-CAcreateserial", "-out", name + ".crt");
    }

    private void request(String name, String subject, String key) {
        openssl(withKey(key, "req", "-nodes", "-subj", subject, "-keyout", name + ".key", "-out", name + ".csr"));
    }

    private void write(String name, String text) {
        try {
            Files.writeString(file(name), text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs a command of OpenSSL in the folder, and returns what it prints. */
    String openssl(String... arguments) {
        return run(folder, Programs.find("openssl"), List.of(arguments));
    }

    static String run(Path folder, Path program, List<String> arguments) {
        try {
            List<String> command = new ArrayList<>(arguments);
            command.addFirst(program.toString());
            Process process = new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true).start();
            process.getOutputStream().close();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (!process.waitFor(RUN_SECONDS_MAX, TimeUnit.SECONDS) || process.exitValue() != 0) {
                throw new IllegalStateException(command + ": " + output);
            }
            return output;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted");
        }
    }

    /** The file with that name. */
    public Path file(String name) {
        return folder.resolve(name);
    }

    /** The directives of a node that uses the certificate {@code node} and trusts the authority. */
    public List<String> directives() {
        return List.of("--tls-cert-file", file("node.crt").toString(), "--tls-key-file", file("node.key").toString(),
                "--tls-ca-cert-file", file("ca.crt").toString());
    }

    /** The arguments of redis-cli for the certificate {@code client}. */
    public List<String> cliArguments() {
        return List.of("--tls", "--cacert", file("ca.crt").toString(), "--cert", file("client.crt").toString(),
                "--key", file("client.key").toString());
    }

    /** The authority's certificate in a Java trust store. */
    public Path trustStore() {
        Path file = file("trusted.p12");
        if (Files.exists(file)) {
            return file;
        }
        try (InputStream authority = Files.newInputStream(file("ca.crt")); OutputStream out = Files.newOutputStream(file)) {
            KeyStore trusted = KeyStore.getInstance("PKCS12");
            trusted.load(null, null);
            trusted.setCertificateEntry("ca", CertificateFactory.getInstance("X.509").generateCertificate(authority));
            trusted.store(out, PASSWORD.toCharArray());
            return file;
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The certificate {@code client} and its key in a Java key store. */
    public Path keyStore() {
        Path file = file("client.p12");
        if (Files.exists(file)) {
            return file;
        }
        try (OutputStream out = Files.newOutputStream(file)) {
            KeyStore keys = KeyStore.getInstance("PKCS12");
            keys.load(null, null);
            keys.setKeyEntry("client", Usual.KEYS.getKey("client", password()), password(), Usual.KEYS.getCertificateChain("client"));
            keys.store(out, password());
            return file;
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The context of a client that trusts the authority and uses the certificate {@code client}. */
    public SSLContext context() {
        try {
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(KeyStore.getInstance(trustStore().toFile(), PASSWORD.toCharArray()));
            KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
            keys.init(KeyStore.getInstance(keyStore().toFile(), PASSWORD.toCharArray()), PASSWORD.toCharArray());
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The password of both stores. */
    public static char[] password() {
        return PASSWORD.toCharArray();
    }
}
