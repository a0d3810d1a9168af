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
import java.lang.module.ModuleDescriptor.Requires;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReference;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import javassist.CtClass;
import javassist.CtConstructor;
import javassist.CtMethod;
import javassist.Modifier;
import javassist.NotFoundException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that the current public API is source and binary compatible with that of the previous release, except for the
 * breaks in {@code api-breaks.txt}. The guarantee does not cover exhaustive switches or record patterns over types that
 * later versions may extend.
 */
@Tag("slow")
class PublicApiTest {

    private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();

    private static final String DEPENDENCY = "<dependency>.*?<artifactId>(.*?)</artifactId>";
    private static final String SHADED = "paxos-shaded";
    private static final String PROTOCOL = "paxos-protocol";
    private static final Set<String> BUNDLED_IN_SHADED =
            Set.of(PROTOCOL, "paxos-core", "paxos-storage", "paxos-transport-netty");

    /** The published modules that were added after the latest release. They may hold packages that have moved. */
    private static final Set<String> NOT_YET_RELEASED = Set.of(PROTOCOL);

    private static final Path LISTED_BREAKS = Path.of("src/test/resources/api-breaks.txt");

    private static Path previous() throws IOException {
        return Version.directory(Version.previous());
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
        Set<String> uncompared = new HashSet<>(findInBom(DEPENDENCY));
        assertThat(uncompared).containsAll(BUNDLED_IN_SHADED);
        jars(previous()).forEach(jar -> uncompared.remove(module(jar)));
        uncompared.remove(SHADED);
        assertThat(uncompared)
                .as("the modules without an earlier jar: list them in the POM, or update NOT_YET_RELEASED")
                .isEqualTo(NOT_YET_RELEASED);
    }

    @Test
    void the_public_api_of_the_previous_release_is_still_available() throws IOException {
        Path version = previous();
        List<JApiCmpArchive> now = new ArrayList<>();
        for (String module : Stream.concat(jars(version).stream().map(PublicApiTest::module), NOT_YET_RELEASED.stream())
                .toList()) {
            now.add(archive(module, directory(module).resolve("target/classes")));
        }
        assertCompatible(jars(version), now, listedBreaks());
    }

    /** The relocated libraries are not API, so the API of an earlier shaded jar is that of the jars that it bundled. */
    @Test
    void the_shaded_jar_still_has_the_public_api_of_the_previous_release() throws IOException {
        assumeTrue(Files.isRegularFile(Version.location(PaxosNode.class)), "mvn test builds no jars: run mvn verify");
        List<Path> bundled = jars(previous()).stream()
                .filter(jar -> BUNDLED_IN_SHADED.contains(module(jar)))
                .toList();
        List<String> packages = bundled.stream()
                .flatMap(jar -> exports(descriptor(jar)).stream())
                .toList();
        List<String> listed = listedBreaks().stream()
                .filter(line -> packages.contains(line.replaceFirst("\\.[A-Z].*", "")))
                .toList();
        String name = SHADED + "-" + findInBom("<version>(.*?)</version>").get(0) + ".jar";
        try (FileSystem shaded =
                FileSystems.newFileSystem(directory(SHADED).resolve("target").resolve(name))) {
            assertCompatible(bundled, List.of(archive(SHADED, shaded.getPath("/"))), listed);
        }
    }

    private static List<String> listedBreaks() throws IOException {
        return Files.readAllLines(LISTED_BREAKS).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
    }

    private static void assertCompatible(List<Path> jars, List<JApiCmpArchive> now, List<String> listed)
            throws IOException {
        Set<String> exported = new HashSet<>();
        List<JApiCmpArchive> then = new ArrayList<>();
        for (Path jar : jars) {
            exported.addAll(exports(descriptor(jar)));
            then.add(new JApiCmpArchive(jar.toFile(), Version.previous()));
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
        Set<String> breaks = breaks(compared);
        assertThat(breaks)
                .withFailMessage(() -> "%s lacks these breaks:%n%s%nand lists these, which are none:%n%s"
                        .formatted(LISTED_BREAKS, linesOnlyIn(breaks, listed), linesOnlyIn(listed, breaks)))
                .isEqualTo(Set.copyOf(listed));
    }

    private static String linesOnlyIn(Collection<String> lines, Collection<String> others) {
        return lines.stream().filter(line -> !others.contains(line)).collect(Collectors.joining("\n"));
    }

    @Test
    void a_module_of_the_previous_release_still_gives_access_to_the_packages_that_it_exported() throws IOException {
        ModuleFinder now = ModuleFinder.of(findInBom(DEPENDENCY).stream()
                .filter(module -> !module.equals(SHADED))
                .map(module -> directory(module).resolve("target/classes"))
                .toArray(Path[]::new));
        for (Path jar : jars(previous())) {
            ModuleDescriptor module =
                    now.find(descriptor(jar).name()).orElseThrow().descriptor();
            Stream<ModuleDescriptor> implied = module.requires().stream()
                    .filter(requires -> requires.modifiers().equals(Set.of(Requires.Modifier.TRANSITIVE)))
                    .flatMap(requires -> now.find(requires.name()).stream())
                    .map(ModuleReference::descriptor);

            assertThat(exports(descriptor(jar)))
                    .isNotEmpty()
                    .isSubsetOf(Stream.concat(Stream.of(module), implied)
                            .flatMap(each -> exports(each).stream())
                            .toList());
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

    /** {@return the packages that a module exports to all modules} */
    private static List<String> exports(ModuleDescriptor module) {
        return module.exports().stream()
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

    /** {@return the changes that break sources or binaries, as lines of {@link #LISTED_BREAKS}} */
    private static Set<String> breaks(List<JApiClass> compared) {
        Set<String> breaks = new TreeSet<>();
        for (JApiClass type : compared) {
            String name = type.getFullyQualifiedName();
            if (wasNestedInHiddenInterface(type)) {
                continue;
            }
            note(breaks, name, type);
            if (type.getNewClass().isEmpty()) {
                continue; // The line of a removed type stands for its members too.
            }
            note(breaks, name + ", its superclass", type.getSuperclass());
            type.getInterfaces()
                    .forEach(each -> note(breaks, name + " implements " + each.getFullyQualifiedName(), each));
            type.getFields().forEach(each -> note(breaks, name + "." + each.getName(), each));
            type.getConstructors().stream()
                    .filter(each -> !wasPackagePrivate(each))
                    .forEach(each -> noteBehavior(
                            breaks,
                            each.getOldConstructor()
                                    .map(CtConstructor::getLongName)
                                    .orElse(name),
                            each));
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

    private static void noteBehavior(Set<String> breaks, String what, JApiBehavior behavior) {
        note(breaks, what, behavior);
        behavior.getParameters().forEach(each -> note(breaks, what, each));
    }

    private static void note(Set<String> breaks, String what, JApiCompatibility compared) {
        compared.getCompatibilityChanges().stream()
                .filter(change -> !change.isBinaryCompatible() || !change.isSourceCompatible())
                .forEach(change -> breaks.add(what + " " + change.getType().name()));
    }

    private static Path directory(String module) {
        return ROOT.resolve(
                switch (module) {
                    case PROTOCOL -> "paxos-core/protocol";
                    case "paxos-core" -> "paxos-core/node";
                    case "paxos-storage", "paxos-transport-netty" -> module;
                    default -> "extensions/" + module;
                });
    }
}
