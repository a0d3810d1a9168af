package dev.multipaxos.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.PaxosNode;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.filter.ClassFilter;
import japicmp.model.AccessModifier;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import javassist.CtClass;
import javassist.CtMethod;
import javassist.Modifier;
import javassist.NotFoundException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that the current public API is source and binary compatible with that of each earlier version. The jars of
 * those versions are in {@code src/test/earlier}. The guarantee does not cover exhaustive switches or record patterns
 * over types that later versions may extend.
 */
@Tag("slow")
class PublicApiTest {

    private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();

    private static final Optional<String> RECORD = Optional.of(Record.class.getName());

    private static final String SHADED = "paxos-shaded";
    private static final Set<String> BUNDLED_IN_SHADED = Set.of("paxos-core", "paxos-storage", "paxos-transport-netty");

    /** The published modules that were added after the latest release, and so have no earlier API. */
    private static final Set<String> NOT_YET_RELEASED = Set.of();

    /** The breaks that the changelog lists: a warning that is gone, and the methods that took types of Jackson 2. */
    private static final Set<String> LISTED_BREAKS = Set.of(
            "dev.multipaxos.NodeHealth$Reason.STORE_UNENCRYPTED",
            "dev.multipaxos.codecs.Json.codec(com.fasterxml.jackson.core.type.TypeReference)",
            "dev.multipaxos.codecs.Json.codec(com.fasterxml.jackson.core.type.TypeReference,java.util.function.Consumer)",
            "dev.multipaxos.codecs.Json.codec(java.lang.Class,java.util.function.Consumer)");

    private static Path previous() throws IOException {
        return Version.directory(Version.previous());
    }

    static List<Path> olderVersions() throws IOException {
        return Version.older().stream().map(Version::directory).toList();
    }

    static List<Path> olderVersionsWithShadedJar() throws IOException {
        return Version.older().stream()
                .filter(Version::hasIntegrations)
                .map(Version::directory)
                .toList();
    }

    @Test
    void every_directory_of_an_earlier_version_is_listed_as_a_release() throws IOException {
        try (Stream<Path> places = Files.list(Version.EARLIER)) {
            assertThat(places.filter(Files::isDirectory)
                            .map(place -> place.getFileName().toString()))
                    .contains(Version.previous())
                    .isSubsetOf(Version.earlier());
        }
    }

    @Test
    void every_module_in_the_bom_is_compared() throws IOException {
        Set<String> uncompared = new HashSet<>(findInBom("<dependency>.*?<artifactId>(.*?)</artifactId>"));
        assertThat(uncompared).containsAll(BUNDLED_IN_SHADED);
        jars(previous()).forEach(jar -> uncompared.remove(module(jar)));
        uncompared.remove(SHADED);
        assertThat(uncompared)
                .as("the modules without an earlier jar: list them in the POM, or update NOT_YET_RELEASED")
                .isEqualTo(NOT_YET_RELEASED);
    }

    @Test
    void the_public_api_of_the_previous_release_is_still_available() throws IOException {
        assertAvailable(previous());
    }

    @ParameterizedTest
    @Tag("extended")
    @MethodSource("olderVersions")
    void the_public_api_of_an_older_version_is_still_available(Path version) throws IOException {
        assertAvailable(version);
    }

    private static void assertAvailable(Path version) throws IOException {
        List<JApiCmpArchive> now = new ArrayList<>();
        for (Path jar : jars(version)) {
            now.add(archive(module(jar), directory(module(jar)).resolve("target/classes")));
        }
        assertCompatible(version, jars(version), now);
    }

    @Test
    void the_shaded_jar_still_has_the_public_api_of_the_previous_release() throws IOException {
        assertAvailableInShadedJar(previous());
    }

    @ParameterizedTest
    @Tag("extended")
    @MethodSource("olderVersionsWithShadedJar")
    void the_shaded_jar_still_has_the_public_api_of_an_older_version(Path version) throws IOException {
        assertAvailableInShadedJar(version);
    }

    /** The relocated libraries are not API, so the API of an earlier shaded jar is that of the jars that it bundled. */
    private static void assertAvailableInShadedJar(Path version) throws IOException {
        assumeTrue(Files.isRegularFile(Version.location(PaxosNode.class)), "mvn test builds no jars: run mvn verify");
        List<Path> bundled = jars(version).stream()
                .filter(jar -> BUNDLED_IN_SHADED.contains(module(jar)))
                .toList();
        String name = SHADED + "-" + findInBom("<version>(.*?)</version>").get(0) + ".jar";
        try (FileSystem shaded =
                FileSystems.newFileSystem(directory(SHADED).resolve("target").resolve(name))) {
            assertCompatible(version, bundled, List.of(archive(SHADED, shaded.getPath("/"))));
        }
    }

    private static void assertCompatible(Path version, List<Path> jars, List<JApiCmpArchive> now) throws IOException {
        Set<String> exported = new HashSet<>();
        List<JApiCmpArchive> then = new ArrayList<>();
        for (Path jar : jars) {
            exported.addAll(exports(jar));
            then.add(new JApiCmpArchive(jar.toFile(), version.getFileName().toString()));
        }

        JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
        options.getFilters().getIncludes().add((ClassFilter) type -> exported.contains(type.getPackageName()));
        options.getIgnoreMissingClasses().setIgnoreAllMissingClasses(true); // classes of other libraries
        options.setNoAnnotations(true);
        List<JApiClass> compared = new JarArchiveComparator(options).compare(then, now);

        assertThat(compared).hasSizeGreaterThan(100);
        assertThat(compared.stream()
                        .flatMap(type -> type.getOldClass().stream())
                        .map(CtClass::getPackageName))
                .as("the compared packages")
                .containsAll(exported);
        Map<String, List<String>> breaks = breaks(compared, version.equals(previous()));
        assertThat(breaks.keySet())
                .as("the incompatibilities with %s: %s", version.getFileName(), breaks)
                .containsExactlyInAnyOrderElementsOf(compared.stream()
                        .flatMap(PublicApiTest::oldMembers)
                        .filter(LISTED_BREAKS::contains)
                        .toList());
    }

    private static Stream<String> oldMembers(JApiClass type) {
        return Stream.concat(
                type.getMethods().stream()
                        .flatMap(method -> method.getOldMethod().stream())
                        .map(CtMethod::getLongName),
                type.getFields().stream()
                        .filter(field -> field.getOldFieldOptional().isPresent())
                        .map(field -> type.getFullyQualifiedName() + "." + field.getName()));
    }

    @Test
    void the_packages_that_the_previous_release_exported_are_still_exported() throws IOException {
        assertExported(previous());
    }

    @ParameterizedTest
    @Tag("extended")
    @MethodSource("olderVersions")
    void the_packages_that_an_older_version_exported_are_still_exported(Path version) throws IOException {
        assertExported(version);
    }

    private static void assertExported(Path version) throws IOException {
        for (Path jar : jars(version)) {
            String now = Files.readString(directory(module(jar)).resolve("src/main/java/module-info.java"));
            assertThat(now).contains("module " + descriptor(jar).name() + " {");
            assertThat(exports(jar))
                    .isNotEmpty()
                    .allSatisfy(name -> assertThat(now).contains("exports " + name + ";"));
        }
    }

    private static List<Path> jars(Path version) throws IOException {
        try (Stream<Path> files = Files.list(version)) {
            return files.filter(file -> file.toString().endsWith(".jar"))
                    .sorted()
                    .toList();
        }
    }

    private static String module(Path jar) {
        return jar.getFileName().toString().replace(".jar", "");
    }

    private static List<String> findInBom(String pattern) throws IOException {
        return Pattern.compile(pattern, Pattern.DOTALL)
                .matcher(Files.readString(ROOT.resolve("extensions/paxos-bom/pom.xml")))
                .results()
                .map(found -> found.group(1))
                .toList();
    }

    private static ModuleDescriptor descriptor(Path jar) {
        return ModuleFinder.of(jar).findAll().iterator().next().descriptor();
    }

    /** {@return the packages that a jar exports to all modules} */
    private static List<String> exports(Path jar) {
        return descriptor(jar).exports().stream()
                .filter(exports -> !exports.isQualified())
                .map(ModuleDescriptor.Exports::source)
                .toList();
    }

    /** {@return a jar of the classes that this build has produced for a module, without relocated libraries} */
    private static JApiCmpArchive archive(String module, Path classes) throws IOException {
        assertThat(classes).as("run the build from the root directory").isDirectory();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (Stream<Path> files = Files.walk(classes);
                ZipOutputStream jar = new ZipOutputStream(bytes)) {
            jar.setLevel(Deflater.NO_COMPRESSION);
            for (Path file : files.toList()) {
                String name = classes.relativize(file).toString().replace('\\', '/');
                if (name.endsWith(".class") && !name.startsWith("dev/multipaxos/shaded/")) {
                    jar.putNextEntry(new ZipEntry(name));
                    jar.write(Files.readAllBytes(file));
                }
            }
        }
        return new JApiCmpArchive(bytes.toByteArray(), module, "today");
    }

    /** {@return the changes that break sources or binaries, by the type or member that they concern} */
    private static Map<String, List<String>> breaks(List<JApiClass> compared, boolean isPreviousRelease) {
        Map<String, List<String>> breaks = new TreeMap<>();
        for (JApiClass type : compared) {
            String name = type.getFullyQualifiedName();
            if (wasNestedInHiddenInterface(type)) {
                continue;
            }
            note(breaks, name, type);
            // Some records of the previews have become classes, which are easier to extend.
            if (isPreviousRelease
                    || !type.getSuperclass().getOldSuperclassName().equals(RECORD)) {
                note(breaks, name + ", its superclass", type.getSuperclass());
            }
            type.getInterfaces()
                    .forEach(each -> note(breaks, name + " implements " + each.getFullyQualifiedName(), each));
            type.getFields().forEach(each -> note(breaks, name + "." + each.getName(), each));
            type.getConstructors().stream()
                    .filter(each -> !wasPackagePrivate(each))
                    .forEach(each -> noteBehavior(breaks, name + ", a constructor", each));
            type.getMethods().forEach(each -> {
                String method = each.getOldMethod().map(CtMethod::getLongName).orElse(name + "." + each.getName());
                noteBehavior(breaks, method, each);
                note(breaks, method + ", its result", each.getReturnType());
            });
        }
        return breaks;
    }

    /** japicmp also reports package-private constructors, which no application could call. */
    private static boolean wasPackagePrivate(JApiBehavior constructor) {
        return constructor.getAccessModifier().getOldModifier().equals(Optional.of(AccessModifier.PACKAGE_PROTECTED));
    }

    /**
     * A type that is nested in an interface is implicitly public. However, if the interface itself was not public, no
     * application could refer to the nested type.
     */
    private static boolean wasNestedInHiddenInterface(JApiClass type) {
        try {
            CtClass outer =
                    type.getOldClass().isPresent() ? type.getOldClass().get().getDeclaringClass() : null;
            return outer != null && outer.isInterface() && Modifier.isPackage(outer.getModifiers());
        } catch (NotFoundException e) {
            throw new AssertionError("the enclosing class of " + type.getFullyQualifiedName() + " is missing", e);
        }
    }

    private static void noteBehavior(Map<String, List<String>> breaks, String what, JApiBehavior behavior) {
        note(breaks, what, behavior);
        behavior.getParameters().forEach(each -> note(breaks, what, each));
    }

    private static void note(Map<String, List<String>> breaks, String what, JApiCompatibility compared) {
        compared.getCompatibilityChanges().stream()
                .filter(change -> !change.isBinaryCompatible() || !change.isSourceCompatible())
                .forEach(change -> breaks.computeIfAbsent(what, _ -> new ArrayList<>())
                        .add(change.getType().name()));
    }

    private static Path directory(String module) {
        Path extension = ROOT.resolve("extensions").resolve(module);
        return Files.isDirectory(extension) ? extension : ROOT.resolve(module);
    }
}
