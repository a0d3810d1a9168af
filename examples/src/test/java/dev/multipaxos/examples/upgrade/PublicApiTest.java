package dev.multipaxos.examples.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.filter.ClassFilter;
import japicmp.model.AccessModifier;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiCompatibilityChange;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import javassist.CtClass;
import javassist.Modifier;
import javassist.NotFoundException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that the current public API is source and binary compatible with that of each earlier version. The jars of
 * those versions are in {@code paxos-testkit/src/test/earlier}. The guarantee does not cover exhaustive switches or
 * record patterns over types that later versions may extend. The test is in this module because Maven builds this
 * module after all published modules.
 */
class PublicApiTest {

    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    private static final Optional<String> RECORD = Optional.of(Record.class.getName());

    static List<Path> versions() throws IOException {
        try (Stream<Path> places = Files.list(ROOT.resolve("paxos-testkit/src/test/earlier"))) {
            return places.filter(Files::isDirectory).sorted().toList();
        }
    }

    @ParameterizedTest
    @MethodSource("versions")
    void the_public_api_of_an_earlier_version_is_still_available(Path version) throws IOException {
        Set<String> exported = new HashSet<>();
        List<JApiCmpArchive> then = new ArrayList<>();
        List<JApiCmpArchive> now = new ArrayList<>();
        for (Path jar : jars(version)) {
            String module = jar.getFileName().toString().replace(".jar", "");
            exported.addAll(exports(jar));
            then.add(new JApiCmpArchive(jar.toFile(), version.getFileName().toString()));
            now.add(new JApiCmpArchive(compiled(module), module, "today"));
        }

        JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
        options.getFilters().getIncludes().add((ClassFilter) type -> exported.contains(type.getPackageName()));
        options.getIgnoreMissingClasses().setIgnoreAllMissingClasses(true); // classes of other libraries
        options.setNoAnnotations(true);
        List<JApiClass> compared = new JarArchiveComparator(options).compare(then, now);

        assertThat(compared).hasSizeGreaterThan(100);
        assertThat(breaks(compared, JApiCompatibilityChange::isBinaryCompatible))
                .as("binary incompatibilities with %s", version.getFileName())
                .isEmpty();
        assertThat(breaks(compared, JApiCompatibilityChange::isSourceCompatible))
                .as("source incompatibilities with %s", version.getFileName())
                .isEmpty();
    }

    @ParameterizedTest
    @MethodSource("versions")
    void the_packages_that_an_earlier_version_exported_are_still_exported(Path version) throws IOException {
        for (Path jar : jars(version)) {
            String module = jar.getFileName().toString().replace(".jar", "");
            String now = Files.readString(directory(module).resolve("src/main/java/module-info.java"));
            assertThat(now).contains("module " + descriptor(jar).name() + " {");
            assertThat(exports(jar))
                    .isNotEmpty()
                    .allSatisfy(name -> assertThat(now).contains("exports " + name + ";"));
        }
    }

    private static List<Path> jars(Path version) throws IOException {
        try (Stream<Path> files = Files.list(version)) {
            return files.sorted().toList();
        }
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

    /** {@return a jar of the classes that this build has compiled for a module} */
    private static byte[] compiled(String module) throws IOException {
        Path classes = directory(module).resolve("target").resolve("classes");
        assertThat(classes).as("run the build from the root directory").isDirectory();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (Stream<Path> files = Files.walk(classes);
                ZipOutputStream jar = new ZipOutputStream(bytes)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                jar.putNextEntry(
                        new ZipEntry(classes.relativize(file).toString().replace('\\', '/')));
                jar.write(Files.readAllBytes(file));
            }
        }
        return bytes.toByteArray();
    }

    private static List<String> breaks(List<JApiClass> compared, Predicate<JApiCompatibilityChange> compatible) {
        List<String> breaks = new ArrayList<>();
        for (JApiClass type : compared) {
            String name = type.getFullyQualifiedName();
            if (wasNestedInHiddenInterface(type)) {
                continue;
            }
            note(breaks, name, compatible, type);
            Optional<String> superclass = type.getSuperclass().getOldSuperclassName();
            if (!superclass.equals(RECORD)) { // a record may become a class, which is easier to extend
                note(breaks, name + ", its superclass", compatible, type.getSuperclass());
            }
            type.getInterfaces()
                    .forEach(each ->
                            note(breaks, name + " implements " + each.getFullyQualifiedName(), compatible, each));
            type.getFields().forEach(each -> note(breaks, name + "." + each.getName(), compatible, each));
            type.getConstructors().stream()
                    .filter(each -> !wasPackagePrivate(each))
                    .forEach(each -> noteBehavior(breaks, name, compatible, each));
            type.getMethods().forEach(each -> {
                noteBehavior(breaks, name, compatible, each);
                note(breaks, name + "." + each.getName() + ", its result", compatible, each.getReturnType());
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

    private static void noteBehavior(
            List<String> breaks, String type, Predicate<JApiCompatibilityChange> compatible, JApiBehavior behavior) {
        String name = type + "." + behavior.getName();
        note(breaks, name, compatible, behavior);
        behavior.getParameters()
                .forEach(each -> note(breaks, name + ", a parameter " + each.getType(), compatible, each));
    }

    private static void note(
            List<String> breaks,
            String what,
            Predicate<JApiCompatibilityChange> compatible,
            JApiCompatibility compared) {
        compared.getCompatibilityChanges().stream()
                .filter(compatible.negate())
                .forEach(change -> breaks.add(what + ": " + change.getType()));
    }

    private static Path directory(String module) {
        Path integration = ROOT.resolve("integrations").resolve(module);
        return Files.isDirectory(integration) ? integration : ROOT.resolve(module);
    }
}
