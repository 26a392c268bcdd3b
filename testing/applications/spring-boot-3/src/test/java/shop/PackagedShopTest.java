package shop;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.jar.JarFile;
import java.util.zip.ZipEntry;
import org.junit.jupiter.api.Test;

class PackagedShopTest {

    @Test
    void theClusterOfTheTestsIsNotPackaged() throws IOException {
        try (JarFile shop = new JarFile("target/shop-spring-boot-3-0.8.0.jar")) {
            List<String> libraries = shop.stream().map(ZipEntry::getName).filter(name -> name.endsWith(".jar")).toList();
            assertThat(libraries).anyMatch(name -> name.contains("lettuce"))
                    .noneMatch(name -> name.contains("granary") || name.contains("testing") || name.contains("linux"));
        }
    }
}
