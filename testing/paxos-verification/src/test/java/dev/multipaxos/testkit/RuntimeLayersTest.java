package dev.multipaxos.testkit;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static dev.multipaxos.testkit.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Enforces the order of the runtime's folders that {@code docs/architecture.md} describes. */
class RuntimeLayersTest {

    private static final String API = "dev.multipaxos";
    private static final String RUNTIME = "dev.multipaxos.runtime";
    private static final String FACADES = "PaxosNode|PaxosHost|PaxosGroup";

    /** Each folder may use only the folders before it. */
    private static final List<String> FOLDERS =
            List.of("base", "state", "replication", "calls", "cluster", "services", "group", "node", "host", "status");

    private static JavaClasses node;

    @BeforeAll
    static void importClasses() {
        node = ArchConfiguration.withThreadLocalScope(configuration -> {
            configuration.setResolveMissingDependenciesFromClassPath(false); // The rules need only their names.
            return new ClassFileImporter()
                    .withImportOption(location -> !location.contains("/wire/"))
                    .importPath(ROOT.resolve("paxos-core/node/target/classes"));
        });
    }

    @Test
    void the_runtime_consists_of_exactly_these_folders() {
        // ArchUnit's own list of packages also has those that are only referred to.
        assertThat(node.stream()
                        .map(JavaClass::getName)
                        .filter(name -> name.startsWith(RUNTIME + ".") && !name.endsWith(".package-info"))
                        .map(name -> name.substring(RUNTIME.length() + 1).split("\\.", -1)[0])
                        .distinct())
                .containsExactlyInAnyOrderElementsOf(FOLDERS);
    }

    @Test
    void a_folder_uses_only_the_folders_before_it() {
        for (int folder = 0; folder < FOLDERS.size() - 1; folder++) {
            noClasses()
                    .that()
                    .resideInAnyPackage(packages(FOLDERS.subList(folder, folder + 1)))
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(packages(FOLDERS.subList(folder + 1, FOLDERS.size())))
                    .check(node);
        }
    }

    @Test
    void the_runtime_does_not_use_the_facades() {
        noClasses()
                .that()
                .resideInAPackage(RUNTIME + "..")
                .should()
                .dependOnClassesThat()
                .haveNameMatching(inApi(FACADES))
                .check(node);
    }

    @Test
    void only_the_facades_and_their_watches_use_a_running_member() {
        noClasses()
                .that()
                .resideInAPackage(API)
                .and()
                .haveNameNotMatching(inApi(FACADES + "|LocalWatch"))
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(packages(List.of("group", "node", "host")))
                .check(node);
    }

    private static String[] packages(List<String> folders) {
        return folders.stream().map(folder -> RUNTIME + "." + folder + "..").toArray(String[]::new);
    }

    /** {@return a pattern for the given classes of the API, with their nested classes} */
    private static String inApi(String names) {
        return API + "\\.(" + names + ")(\\$.*)?";
    }
}
