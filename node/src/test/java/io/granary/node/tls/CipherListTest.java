package io.granary.node.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.tier.Programs;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A cipher list selects the same ciphers as in OpenSSL, as far as Java supports them. */
final class CipherListTest {

    private static final List<String> WORDS = List.of(
            "ALL", "DEFAULT", "HIGH", "ECDHE", "EECDH", "DHE", "kDHE", "kEECDH", "aRSA", "aECDSA", "ECDSA", "AES", "AES128", "AES256",
            "AESGCM", "CHACHA20", "RSA", "kRSA", "SHA", "SHA1", "SHA256", "SHA384", "MEDIUM", "RC4", "ECDHE-RSA-AES256-GCM-SHA384",
            "DHE-RSA-AES128-SHA", "nonsense");

    /** The OpenSSL of the system is no reference, because a hardened one lacks some suites. */
    private static void compare(String list) {
        Path openssl = Programs.installed("openssl/bin/openssl");
        String chosen;
        try {
            chosen = TestCertificates.run(openssl.getParent(), openssl, List.of("ciphers", "-s", "-tls1_2", "-stdname", list));
        } catch (IllegalStateException _) {
            chosen = "";
        }
        List<String> known = CipherSuite.ALL.stream().map(CipherSuite::officialName).toList();
        List<String> expected = chosen.lines().map(line -> line.split(" ")[0]).filter(known::contains).toList();
        assertThat(CipherList.parse(list)).as(list).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "DEFAULT", "HIGH:!SHA1", "ECDHE+AESGCM:DHE+AESGCM", "DEFAULT:!MEDIUM", "ALL:!aNULL:!eNULL", "DEFAULT:-DHE:+AES128",
        "ECDHE-RSA-AES128-GCM-SHA256,ECDHE-RSA-AES256-GCM-SHA384", "NULL", "DEFAULT:-AES128:AES128",
        "DEFAULT+kDHE:AES256:SHA1:-EECDH:-SHA384"
    })
    @Tag("system")
    void listsThatPeopleWriteAreUnderstood(String list) {
        compare(list);
    }

    @Test
    @Tag("system")
    @Tag("seeded")
    void anyListSelectsTheSame() {
        long seed = Long.getLong("granary.seed", 1);
        System.out.println("seed " + seed);
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < 60; i++) {
            compare(IntStream.range(0, random.nextInt(1, 6))
                    .mapToObj(position -> (position == 0 ? "" : List.of("", "", "!", "-", "+").get(random.nextInt(5)))
                            + WORDS.get(random.nextInt(position == 0 ? 0 : 2, WORDS.size()))
                            + (random.nextInt(4) == 0 ? "+" + WORDS.get(random.nextInt(3, WORDS.size())) : ""))
                    .collect(Collectors.joining(":")));
        }
    }

    @Test
    void wordsThatSelectOnlyDisabledSuitesAreFound() {
        List<String> supported = List.of("TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256");
        assertThat(CipherList.disabledWords("HIGH:!aNULL:AES128,ECDHE+AES256 DHE:-DHE:nonsense:AES256-SHA:@STRENGTH", supported))
                .containsExactly("ECDHE+AES256", "DHE", "AES256-SHA");
        assertThat(CipherList.disabledWords("", supported)).isEmpty();
    }
}
