package dev.multipaxos.codecs;

import com.fasterxml.jackson.annotation.JsonProperty;
import tools.jackson.core.Version;
import tools.jackson.databind.cfg.PackageVersion;

/**
 * Checks the versions of Jackson's jars. Jackson 2 and 3 share jackson-annotations, so an application that manages the
 * version of Jackson 2, as Spring Boot does, also selects the annotations for Jackson 3.
 */
final class JacksonVersions {
    // The jar of the annotations does not report its version at runtime, so its classes must identify it.
    private static final boolean HAS_ANNOTATIONS_21 = hasAnnotation("JsonSerializeAs");
    private static final boolean HAS_ANNOTATIONS_22 = hasAnnotation("JsonApplyView");

    private JacksonVersions() {}

    /** Must be called before a mapper is built, which would fail with a {@link LinkageError}. */
    static void check() {
        Version databind = PackageVersion.VERSION;
        // Earlier versions decode some stored commands differently, or write dates in another form.
        if (databind.compareTo(new Version(3, 1, 4, null, databind.getGroupId(), databind.getArtifactId())) < 0) {
            throw new IllegalStateException("the JSON codec needs Jackson 3.1.4 or later, but found jackson-databind "
                    + databind + ". Use Spring Boot 4.0.7 or later, or import a newer tools.jackson:jackson-bom");
        }
        if (!HAS_ANNOTATIONS_21) {
            throw new IllegalStateException("the JSON codec needs com.fasterxml.jackson.core:jackson-annotations 2.21"
                    + " or later, but found an older version. Declare that dependency with version 2.21, or use"
                    + " Spring Boot 3.5.13 or later; see docs/guide/json.md");
        }
    }

    static boolean hasAnnotations22() {
        return HAS_ANNOTATIONS_22;
    }

    private static boolean hasAnnotation(String name) {
        return Class.forName(JsonProperty.class.getModule(), JsonProperty.class.getPackageName() + "." + name) != null;
    }
}
