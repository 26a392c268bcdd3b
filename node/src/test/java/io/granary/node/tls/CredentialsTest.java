package io.granary.node.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Certificates and keys in all formats that tools write, and with the changes that editors make. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
final class CredentialsTest {

    private static final String PASSWORD = "a password";

    private TestCertificates certificates;

    @BeforeAll
    void make(@TempDir Path folder) {
        certificates = TestCertificates.in(folder);
    }

    private void read(String certificate, String key, String password) throws TlsFailure {
        Credentials read = Credentials.read(certificates.file(certificate), certificates.file(key), password);
        assertThat(read.getPrivateKey("").getEncoded()).isNotEmpty();
    }

    /** Creates a self-signed certificate for a key of any type. */
    private void certify(String key, String certificate) {
        certificates.openssl("req", "-x509", "-new", "-key", key, "-days", "2", "-subj", "/CN=any", "-out", certificate);
    }

    @ParameterizedTest
    @ValueSource(strings = {"pkey -in node.key", "rsa -in node.key -traditional"})
    void anRsaKeyIsReadInBothForms(String command) throws TlsFailure {
        certificates.openssl((command + " -out form.key").split(" "));
        read("node.crt", "form.key", "");
    }

    @ParameterizedTest
    @ValueSource(strings = {"prime256v1", "secp384r1", "secp521r1"})
    void anEllipticKeyIsReadInBothForms(String curve) throws TlsFailure {
        // this file has a block with the curve parameters before the key
        certificates.openssl("ecparam", "-name", curve, "-genkey", "-out", "old.key");
        certificates.openssl("pkcs8", "-topk8", "-nocrypt", "-in", "old.key", "-out", "new.key");
        certify("old.key", "elliptic.crt");
        read("elliptic.crt", "old.key", "");
        read("elliptic.crt", "new.key", "");
    }

    @Test
    void anEdwardsKeyIsRead() throws TlsFailure {
        certificates.openssl("genpkey", "-algorithm", "ed25519", "-out", "edwards.key");
        certify("edwards.key", "edwards.crt");
        read("edwards.crt", "edwards.key", "");
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "rsa -in node.key -traditional -aes256", "rsa -in node.key -traditional -aes128", "rsa -in node.key -traditional -des3",
        "pkcs8 -topk8 -in node.key", "pkcs8 -topk8 -in node.key -v2 aes-128-cbc -v2prf hmacWithSHA1",
        "pkcs8 -topk8 -in node.key -v1 PBE-SHA1-3DES"
    })
    void anEncryptedKeyNeedsItsPassword(String command) throws TlsFailure, IOException {
        Files.writeString(certificates.file("password"), PASSWORD);
        certificates.openssl((command + " -passout file:password -out locked.key").split(" "));
        read("node.crt", "locked.key", PASSWORD);
        assertThatThrownBy(() -> read("node.crt", "locked.key", "wrong"))
                .isInstanceOf(TlsFailure.class).hasMessageContaining("password of the key is wrong");
        assertThatThrownBy(() -> read("node.crt", "locked.key", ""))
                .isInstanceOf(TlsFailure.class).hasMessageContaining("there is no password for it");
    }

    /** One wrong password of 256 leaves a valid padding. */
    @Test
    void eachWrongPasswordOfTheOldFormIsCalledWrong() throws IOException {
        Files.writeString(certificates.file("password"), PASSWORD);
        certificates.openssl("rsa -in node.key -traditional -aes128 -passout file:password -out locked.key".split(" "));
        for (int i = 0; i < 2000; i++) {
            String wrong = "wrong" + i;
            assertThatThrownBy(() -> read("node.crt", "locked.key", wrong)).hasMessageContaining("password of the key is wrong");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16"})
    void whatEditorsAndOperatorsAddDoesNoHarm(String charset) throws TlsFailure, IOException {
        String both = "\uFEFFBag Attributes\n  friendlyName: node\n" + Files.readString(certificates.file("node.crt"))
                + "\nthe key:   \n" + Files.readString(certificates.file("node.key")).stripTrailing();
        String text = both.replace("\n", "  \r\n");
        Files.write(certificates.file("both.pem"),
                (charset.equals("UTF-16") ? text.substring(1) : text).getBytes(Charset.forName(charset)));
        read("both.pem", "both.pem", "");
    }

    @Test
    void whatCannotBeUsedIsNamed() throws IOException {
        assertThatThrownBy(() -> read("none.crt", "node.key", ""))
                .hasMessage("Failed to load certificate: " + certificates.file("none.crt") + ": No such file or directory");
        assertThatThrownBy(() -> read("node.key", "node.key", "")).hasMessageContaining("there is no certificate in it");
        assertThatThrownBy(() -> read("node.crt", "node.crt", "")).hasMessageContaining("there is no private key in it");
        assertThatThrownBy(() -> read("node.crt", "client.key", "")).hasMessageContaining("key values mismatch");
        String key = Files.readString(certificates.file("node.key"), StandardCharsets.US_ASCII);
        Files.writeString(certificates.file("cut.key"), key.substring(0, key.length() / 2));
        assertThatThrownBy(() -> read("node.crt", "cut.key", "")).hasMessageContaining("has no end");
        Files.writeString(certificates.file("short.key"), key.replaceFirst("\n[^\n]{64}\n", "\n"));
        assertThatThrownBy(() -> read("node.crt", "short.key", "")).hasMessageContaining("damaged");
    }
}
