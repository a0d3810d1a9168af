package dev.multipaxos.spring;

import dev.multipaxos.util.OwnerOnly;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import org.springframework.core.io.Resource;
import org.springframework.core.io.ResourceLoader;

/** Replaces the {@code classpath:} and {@code file:} locations of certificates and keys with paths. */
final class ResourceSettings {
    private static final List<String> KEYS =
            List.of("tls.key-store", "tls.certificates", "tls.key", "tls.authorities", "storage.keys");

    private ResourceSettings() {}

    static void resolve(EnvironmentSettings settings, ResourceLoader loader, TemporaryFiles temporary) {
        for (String key : KEYS) {
            String location = settings.get(key).orElse("");
            if (location.startsWith("classpath:") || location.startsWith("file:")) {
                try {
                    settings.set(
                            key, path(loader.getResource(location), temporary).toString());
                } catch (IOException e) {
                    throw EnvironmentSettings.invalid(key, "names " + location + ", which cannot be read: " + e);
                }
            }
        }
    }

    /** A file is used in place, so that the member notices when it is renewed. An entry of a jar is copied. */
    private static Path path(Resource resource, TemporaryFiles temporary) throws IOException {
        if (resource.isFile()) {
            return resource.getFile().toPath();
        }
        try (InputStream in = resource.getInputStream()) {
            Path copy = OwnerOnly.createTempFile(temporary.newDirectory(), "", "-" + resource.getFilename());
            try (OutputStream out = OwnerOnly.overwrite(copy)) {
                in.transferTo(out);
            }
            return copy;
        }
    }
}
