package dev.multipaxos.testkit;

import static dev.multipaxos.testkit.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks the POMs that applications download. */
class PublishedPomsTest {

    /**
     * An application that imports the BOM inherits every dependency version that the BOM lists, so the BOM must not
     * list Jackson, JUnit or Netty.
     */
    @Test
    void the_bom_manages_exactly_the_published_modules() throws IOException {
        String bom = pom("extensions/paxos-bom");
        assertThat(bom).doesNotContain("<parent>", "<scope>import</scope>");
        assertThat(all("<dependency>\\s*(.*?)\\s*</dependency>", bom))
                .allSatisfy(managed -> assertThat(managed)
                        .contains("<groupId>dev.multipaxos</groupId>", "<version>${project.version}</version>"));

        TreeSet<String> published = new TreeSet<>();
        for (String module : all("<module>(.*?)</module>", pom(""))) {
            if (!module.equals("extensions/paxos-bom") && !pom(module).contains("<maven.deploy.skip>true<")) {
                published.add(all("</parent>\\s*<artifactId>(.*?)</artifactId>", pom(module))
                        .getFirst());
            }
        }
        assertThat(all("<dependency>.*?<artifactId>(.*?)</artifactId>", bom))
                .containsExactlyInAnyOrderElementsOf(published);
    }

    /** The BOM has no parent to inherit these elements from. */
    @Test
    void the_bom_repeats_the_version_and_metadata_of_the_project() throws IOException {
        for (String element : List.of("version", "url", "connection", "licenses", "developers", "inceptionYear")) {
            assertThat(first(element, pom("extensions/paxos-bom"))).as(element).isEqualTo(first(element, pom("")));
        }
    }

    @Test
    void every_published_module_has_a_name_and_a_description() throws IOException {
        for (String module : all("<module>(.*?)</module>", pom(""))) {
            if (!pom(module).contains("<maven.deploy.skip>true<")) {
                assertThat(pom(module)).as(module).contains("<name>", "<description>");
            }
        }
    }

    private static String pom(String module) throws IOException {
        return Files.readString(ROOT.resolve(module).resolve("pom.xml"));
    }

    private static String first(String element, String pom) {
        return all("<" + element + ">(.*?)</" + element + ">", pom).get(0);
    }

    private static List<String> all(String pattern, String text) {
        return Pattern.compile(pattern, Pattern.DOTALL)
                .matcher(text)
                .results()
                .map(found -> found.group(1))
                .toList();
    }
}
