package dev.multipaxos.testkit;

import static com.tngtech.archunit.base.DescribedPredicate.alwaysTrue;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static dev.multipaxos.testkit.ProjectFiles.ROOT;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchRule;
import dev.multipaxos.driver.Driver;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Enforces the structure that {@code docs/architecture.md} describes: dependencies point toward the protocol, the
 * protocol is a pure function, and every published artifact is a Java module. For modules that are built before this
 * module, the test reads the compiled classes. For the other modules, it reads the sources. {@link
 * RuntimeLayersTest} has the rules for the folders of the runtime.
 */
@Tag("slow")
class ArchitectureTest {

    private static final String API = "dev.multipaxos";
    private static final String BYTES = "dev.multipaxos.bytes";
    private static final String SPI = "dev.multipaxos.spi";
    private static final String CORE = "dev.multipaxos.core";
    private static final String DRIVER = "dev.multipaxos.driver";
    private static final String WIRE = "dev.multipaxos.wire..";
    private static final String SENDER = "dev.multipaxos.sender";
    private static final String RUNTIME = "dev.multipaxos.runtime";

    private static final String STORAGE = "dev.multipaxos.storage..";
    private static final String NETTY = "dev.multipaxos.transport.netty..";
    private static final String TESTKIT = "dev.multipaxos.testkit..";

    /** The JDK packages that every package may use. */
    private static final String[] BASICS = {
        "java.lang", "java.lang.invoke", "java.lang.runtime", "java.util", "java.util.function", "java.util.stream"
    };

    private static final String ANNOTATIONS = "org.jspecify.annotations";

    /**
     * The subpackages in dependency order: each subpackage may use only the subpackages that are listed before it. The
     * empty name stands for the parent package itself.
     */
    private static final Map<String, List<String>> LAYERS = Map.of(
            "dev.multipaxos.operator",
            List.of("remote", "format", "restore", "backup", ""),
            "dev.multipaxos.wire",
            List.of("proto..", "", "stored", "locks", "catalog", "peer", "client"),
            "dev.multipaxos.storage",
            List.of("disk", "inspect", "io", "crypto", "format", "directory", "journal", "snapshot", "verify", ""),
            "dev.multipaxos.transport.netty",
            List.of("io", "tls", "connection", "server", "client.connect", "client", "client.routing", ""));

    /** The exported types, with their nested types, that internal packages of the same module may use. */
    private static final Set<String> PUBLIC_VALUE_TYPES = Set.of(
            "dev.multipaxos.operator.BackupKeys",
            "dev.multipaxos.operator.BackupReport",
            "dev.multipaxos.operator.BackupResult",
            "dev.multipaxos.operator.ClusterSurvey",
            "dev.multipaxos.operator.FollowListener",
            "dev.multipaxos.operator.FollowStatus",
            "dev.multipaxos.operator.GroupInfo",
            "dev.multipaxos.operator.GroupListing",
            "dev.multipaxos.operator.RestoredGroup",
            "dev.multipaxos.operator.SurvivingStores",
            "dev.multipaxos.storage.StorageKeys",
            "dev.multipaxos.transport.netty.MemberList",
            "dev.multipaxos.transport.netty.NettyOptions");

    /** Matches the calls of the JDK that can create a file or directory. A link has no permissions of its own. */
    private static final String CREATES_FILE = String.join(
            "|",
            "\\bFiles(\\.|::)(create(?!Link|SymbolicLink)|write|copy|newOutputStream|newBufferedWriter|\\*)",
            "StandardOpenOption\\.(CREATE|\\*)",
            "new RandomAccessFile\\((?![^;]*\"r\"\\))",
            "new (FileOutputStream|FileWriter)\\((?!FileDescriptor)",
            "new Print(Stream|Writer)\\([^;]*(toFile|toString|new File)\\(",
            "\\bFile\\.createTempFile|\\.(mkdirs?|createNewFile)\\(");

    private static JavaClasses library;

    @BeforeAll
    static void importLibrary() {
        List<Path> compiled = Stream.of(
                        "paxos-core/protocol",
                        "paxos-core/node",
                        "paxos-storage",
                        "paxos-transport-netty",
                        "extensions/paxos-testkit")
                .map(module -> ROOT.resolve(module).resolve("target").resolve("classes"))
                .toList();
        assertThat(compiled)
                .as("the compiled classes; build from the root")
                .allSatisfy(classes ->
                        assertThat(classes.resolve("module-info.class")).isRegularFile());
        library = new ClassFileImporter().importPaths(compiled);
    }

    @Test
    void the_bytes_package_depends_on_no_other_package() {
        mayUse(BYTES, BYTES, "java.nio", "java.nio.charset").check(library);
    }

    @Test
    void the_spi_depends_only_on_bytes() {
        mayUse(SPI, SPI, BYTES, "java.io", "java.util.zip").check(library); // A snapshot's id is a CRC-32C.
    }

    @Test
    void the_protocol_depends_only_on_bytes() {
        mayUse(CORE, CORE, BYTES).check(library);
    }

    @Test
    void the_driver_depends_only_on_the_protocol() {
        mayUse(DRIVER, DRIVER, CORE, BYTES).check(library);
    }

    @Test
    void the_wire_formats_depend_on_the_protocol_but_not_on_the_spi_or_the_runtime() {
        mayUse(
                        WIRE,
                        WIRE,
                        CORE,
                        BYTES,
                        "com.google.protobuf..",
                        "java.io",
                        "java.nio..",
                        "java.security",
                        "java.util.zip")
                .check(library);
    }

    @Test
    void the_sender_of_commands_uses_neither_the_runtime_nor_threads() {
        Set<String> helpers = Set.of(
                "dev.multipaxos.PaxosException",
                "dev.multipaxos.util.Backoff",
                "dev.multipaxos.util.LatencyEstimate",
                "dev.multipaxos.util.OneLineLog",
                "java.nio.ByteBuffer");
        classes()
                .that()
                .resideInAPackage(SENDER)
                .should()
                .onlyDependOnClassesThat(JavaClass.Predicates.resideInAnyPackage(BASICS)
                        .or(JavaClass.Predicates.resideInAnyPackage(
                                SENDER, WIRE, BYTES, ANNOTATIONS, "java.util.concurrent.atomic"))
                        .or(named("are exceptions, arithmetic, buffers or logging", helpers)))
                .check(library);
    }

    @Test
    void the_runtime_depends_on_the_spi_but_not_on_implementations_of_the_spi() {
        noClasses()
                .that()
                .resideInAnyPackage(RUNTIME + "..", API)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(STORAGE, NETTY, TESTKIT, "io.netty..", "com.google.protobuf..")
                .check(library);
    }

    @Test
    void an_internal_package_uses_only_the_packages_before_it() {
        for (String parent : LAYERS.keySet()) {
            List<String> layers = layers(parent);
            classes()
                    .that()
                    .resideInAPackage(parent + "..")
                    .and()
                    .doNotHaveSimpleName("package-info")
                    .should()
                    .resideInAnyPackage(layers.toArray(String[]::new))
                    .check(library);
            for (int layer = 0; layer < layers.size() - 1; layer++) {
                String[] later = layers.subList(layer + 1, layers.size()).toArray(String[]::new);
                noClasses()
                        .that()
                        .resideInAPackage(layers.get(layer))
                        .should()
                        .dependOnClassesThat(JavaClass.Predicates.resideInAnyPackage(later)
                                .and(DescribedPredicate.not(named("a public value type", PUBLIC_VALUE_TYPES))))
                        .check(library);
            }
        }
    }

    private static List<String> layers(String parent) {
        return requireNonNull(LAYERS.get(parent)).stream()
                .map(name -> name.isEmpty() ? parent : parent + "." + name)
                .toList();
    }

    @Test
    void packages_have_no_cycles_except_between_a_public_package_and_its_implementation() {
        slices().matching("dev.multipaxos.(**)")
                .should()
                .beFreeOfCycles()
                .ignoreDependency(alwaysTrue(), JavaClass.Predicates.resideInAPackage(API))
                .ignoreDependency(alwaysTrue(), named("a public value type", PUBLIC_VALUE_TYPES))
                .check(library);
    }

    @Test
    void the_path_of_a_command_does_not_know_the_services_of_a_group() {
        DescribedPredicate<JavaClass> path = JavaClass.Predicates.resideInAnyPackage(
                        "dev.multipaxos.runtime.calls",
                        "dev.multipaxos.runtime.cluster.leadership",
                        "dev.multipaxos.runtime.replication.peer")
                .or(
                        DescribedPredicate.describe(
                                "are the event loop or its dispatchers",
                                type -> type.getName()
                                        .matches(
                                                ".*\\.group\\.(EventLoop|EventDispatcher|PeerMessageDispatcher|LoopParts)\\b.*")));
        noClasses()
                .that(path)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "dev.multipaxos.runtime.state.locks",
                        "dev.multipaxos.runtime.services..",
                        "dev.multipaxos.wire.locks")
                .orShould()
                .dependOnClassesThat()
                .haveSimpleNameStartingWith("Feed")
                .orShould()
                .accessTargetWhere(DescribedPredicate.describe(
                        "it names a service",
                        access -> access.getTargetOwner().getName().startsWith(API + ".wire")
                                && Set.of("FEED", "isFeed", "ofFeedField").contains(access.getName())))
                .orShould()
                .accessField(API + ".wire.ServiceId", "LOCKS")
                .check(library);
    }

    @Test
    void the_storage_does_not_depend_on_the_protocol() {
        noClasses()
                .that()
                .resideInAPackage(STORAGE)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        API, CORE, DRIVER, WIRE, SENDER, RUNTIME + "..", NETTY, TESTKIT, "com.google.protobuf..")
                .check(library);
    }

    @Test
    void the_transport_does_not_depend_on_the_protocol_or_the_runtime() {
        noClasses()
                .that()
                .resideInAPackage(NETTY)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(CORE, RUNTIME + "..", STORAGE, TESTKIT, "com.google.protobuf..")
                .orShould()
                .dependOnClassesThat(named("are the driver", Set.of(Driver.class.getName())))
                .check(library);
    }

    @Test
    void protocol_buffers_stay_inside_the_codec() {
        noClasses()
                .that()
                .resideOutsideOfPackage(WIRE)
                .should()
                .dependOnClassesThat()
                .resideInAPackage("com.google.protobuf..")
                .check(library);
    }

    @Test
    void the_library_does_not_depend_on_the_test_kit() {
        noClasses()
                .that()
                .resideOutsideOfPackage(TESTKIT)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(TESTKIT, "org.junit..", "org.assertj..")
                .check(library);
    }

    @Test
    void the_examples_use_only_exported_packages() throws IOException {
        List<String> exported = new ArrayList<>();
        Set<String> imported = new TreeSet<>();
        for (String module : modules()) {
            for (Path source : sources(module)) {
                if (source.endsWith("module-info.java")) {
                    exported.addAll(matches("exports ([\\w.]+);", source));
                } else if (module.startsWith("examples")) {
                    imported.addAll(matches("import (?:static )?(dev\\.multipaxos[a-z0-9.]*)\\.[A-Z*]", source));
                }
            }
        }

        assertThat(imported)
                .filteredOn(name -> !name.startsWith("dev.multipaxos.examples"))
                .contains(API)
                .isSubsetOf(exported);
    }

    @Test
    void the_library_logs_through_a_logger_that_escapes_line_breaks() throws IOException {
        assertThat(librarySourcesWith("LoggerFactory"))
                .containsExactly("paxos-core/node/src/main/java/dev/multipaxos/util/OneLineLog.java");
    }

    @Test
    void the_library_renames_and_deletes_files_in_one_class_which_retries_on_windows() throws IOException {
        assertThat(librarySourcesWith("\\bFiles(\\.|::)(move|delete)|renameTo|toFile\\(\\)\\.delete"))
                .containsExactly("paxos-core/node/src/main/java/dev/multipaxos/util/FileChanges.java");
    }

    @Test
    void the_library_and_its_commands_create_files_in_one_class_which_keeps_other_users_out() throws IOException {
        assertThat(sourcesWith("(extensions/)?paxos-(?!testkit).*", CREATES_FILE))
                .containsExactly("paxos-core/node/src/main/java/dev/multipaxos/util/OwnerOnly.java");
    }

    @Test
    void the_rule_for_new_files_tells_a_creation_from_other_access() {
        Pattern creation = Pattern.compile(CREATES_FILE);

        assertThat(List.of(
                        "Files.createDirectories(path)",
                        "paths.forEach(Files::createFile)",
                        "import static java.nio.file.Files.writeString;",
                        "Files.copy(in, path)",
                        "Files.newBufferedWriter(path)",
                        "FileChannel.open(path, StandardOpenOption.CREATE_NEW)",
                        "new RandomAccessFile(path.toFile(), \"rw\");",
                        "new FileOutputStream(path.toFile())",
                        "new PrintWriter(path.toFile(), UTF_8)",
                        "path.toFile().mkdirs()"))
                .allMatch(creation.asPredicate());
        assertThat(List.of(
                        "PrivateFiles.createDirectory(path)",
                        "Files.createLink(path, existing)",
                        "FileChannel.open(path, StandardOpenOption.WRITE)",
                        "new RandomAccessFile(path.toFile(), \"r\");",
                        "new PrintWriter(new FileOutputStream(FileDescriptor.out))"))
                .noneMatch(creation.asPredicate());
    }

    @Test
    void the_library_does_not_start_the_timer_thread_of_the_jdk() throws IOException {
        assertThat(librarySourcesWith("(?<!Delays)\\.(delayedExecutor|orTimeout|completeOnTimeout)\\("))
                .isEmpty();
    }

    @Test
    void the_library_does_not_make_sqlite_register_its_jdbc_driver() throws IOException {
        assertThat(librarySourcesWith("\\.createConnection\\(")).isEmpty();
    }

    /** {@return the sources that match a pattern, in the modules that applications run in production} */
    private static List<String> librarySourcesWith(String pattern) throws IOException {
        return sourcesWith("(extensions/)?paxos-(?!tools|testkit).*", pattern);
    }

    private static List<String> sourcesWith(String modulePattern, String pattern) throws IOException {
        List<String> found = new ArrayList<>();
        for (String module : modules()) {
            if (module.matches(modulePattern)) {
                for (Path source : sources(module)) {
                    if (!matches("(" + pattern + ")", source).isEmpty()) {
                        found.add(ROOT.relativize(source).toString().replace(File.separatorChar, '/'));
                    }
                }
            }
        }
        return found;
    }

    @Test
    void the_protocol_uses_no_clock_randomness_or_hash_order() {
        Set<String> impure = Set.of(
                "java.util.Random",
                "java.util.SplittableRandom",
                "java.util.UUID",
                "java.util.Date",
                "java.util.Calendar",
                "java.util.Timer",
                "java.util.Scanner",
                "java.util.HashMap",
                "java.util.HashSet",
                "java.util.LinkedHashMap",
                "java.util.LinkedHashSet",
                "java.util.IdentityHashMap",
                "java.util.WeakHashMap",
                "java.lang.Thread",
                "java.lang.ThreadLocal",
                "java.lang.Runtime",
                "java.lang.Process",
                "java.lang.ProcessBuilder");
        noClasses()
                .that()
                .resideInAPackage(CORE)
                .should()
                .dependOnClassesThat(named("a source of nondeterminism", impure))
                .check(library);
    }

    @Test
    void the_protocol_calls_no_nondeterministic_method() {
        noClasses()
                .that()
                .resideInAPackage(CORE)
                .should()
                .accessTargetWhere(
                        new DescribedPredicate<JavaAccess<?>>("the result depends on more than the arguments") {
                            @Override
                            public boolean test(JavaAccess<?> access) {
                                String owner = access.getTargetOwner().getFullName();
                                String name = access.getTarget().getName();
                                return switch (owner) {
                                    case "java.lang.System" -> !name.equals("arraycopy");
                                    case "java.lang.Math" -> name.equals("random");
                                    // The iteration order of the immutable maps and sets differs between JVM runs.
                                    case "java.util.Map", "java.util.Set" ->
                                        name.equals("of") || name.equals("copyOf") || name.equals("ofEntries");
                                    case "java.util.Collections" -> name.equals("shuffle");
                                    default -> name.startsWith("parallel");
                                };
                            }
                        })
                .check(library);
    }

    @Test
    void the_purity_rules_detect_a_violation() {
        JavaClasses culprit = new ClassFileImporter().importClasses(Culprit.class);
        ArchRule rule = noClasses().should().dependOnClassesThat(named("chance", Set.of("java.util.Random")));

        assertThat(rule.evaluate(culprit).hasViolation()).isTrue();
    }

    record Culprit(Random chance) {}

    @Test
    void every_published_artifact_is_a_java_module() throws IOException {
        List<String> published = new ArrayList<>();
        for (String module : modules()) {
            String pom = Files.readString(ROOT.resolve(module).resolve("pom.xml"));
            if (!sources(module).isEmpty() && !pom.contains("<maven.deploy.skip>true<")) {
                published.add(module);
            }
        }

        assertThat(published).contains("paxos-core/protocol", "paxos-core/node");
        assertThat(published)
                .allSatisfy(module -> assertThat(ROOT.resolve(module).resolve("src/main/java/module-info.java"))
                        .isRegularFile());
    }

    @Test
    void every_package_is_null_marked() throws IOException {
        for (String module : modules()) {
            for (Path source : sources(module)) {
                boolean ours =
                        !module.equals("examples/getting-started"); // Readers retype that example, so it is minimal.
                if (ours && !source.endsWith("module-info.java")) {
                    Path info = source.resolveSibling("package-info.java");
                    assertThat(info).isRegularFile();
                    assertThat(Files.readString(info)).as("%s", info).contains("@NullMarked");
                }
            }
        }
    }

    @Test
    void the_root_pom_fixes_the_timestamp_of_the_jars() throws IOException {
        assertThat(Files.readString(ROOT.resolve("pom.xml")))
                .as("without a fixed time, two builds of one commit make different jars")
                .containsPattern("<project\\.build\\.outputTimestamp>[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:]{8}Z<");
    }

    private static ArchRule mayUse(String subject, String... allowed) {
        String[] all = Stream.concat(Stream.of(allowed), Stream.concat(Stream.of(BASICS), Stream.of(ANNOTATIONS)))
                .toArray(String[]::new);
        return classes()
                .that()
                .resideInAPackage(subject)
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(all);
    }

    private static DescribedPredicate<JavaClass> named(String description, Set<String> names) {
        return DescribedPredicate.describe(description, type -> names.contains(topLevelName(type)));
    }

    private static String topLevelName(JavaClass type) {
        String name = type.getBaseComponentType().getFullName();
        int nested = name.indexOf('$');
        return nested < 0 ? name : name.substring(0, nested);
    }

    private static List<String> modules() throws IOException {
        return matches("<module>([^<]+)</module>", ROOT.resolve("pom.xml"));
    }

    /** {@return the first group of each match in a file} */
    private static List<String> matches(String pattern, Path file) throws IOException {
        return Pattern.compile(pattern)
                .matcher(Files.readString(file))
                .results()
                .map(found -> found.group(1))
                .toList();
    }

    private static List<Path> sources(String module) {
        Path directory = ROOT.resolve(module).resolve("src/main/java");
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> file.toString().endsWith(".java")).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
