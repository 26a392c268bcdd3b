package shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.testing.TestCluster;
import java.io.IOException;
import java.lang.module.ModuleFinder;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarFile;
import java.util.zip.ZipEntry;
import org.junit.jupiter.api.Test;

class PackagedShopTest {

    @Test
    void theClusterOfTheTestsIsNotPackaged() throws IOException {
        try (JarFile shop = new JarFile("target/shop-spring-boot-4-0.8.0.jar")) {
            List<String> libraries = shop.stream().map(ZipEntry::getName).filter(name -> name.endsWith(".jar")).toList();
            assertThat(libraries).anyMatch(name -> name.contains("lettuce"))
                    .noneMatch(name -> name.contains("granary") || name.contains("testing") || name.contains("linux"));
        }
    }

    @Test
    void theJarOfTheClusterIsAModuleWithItsLicence() throws IOException, URISyntaxException {
        Path jar = Path.of(TestCluster.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        assertThat(ModuleFinder.of(jar).find("io.granary.testing")).isPresent();
        try (JarFile content = new JarFile(jar.toFile())) {
            assertThat(content.stream().map(ZipEntry::getName)).contains("META-INF/LICENSE", "META-INF/licenses/netty.txt");
        }
    }
}
