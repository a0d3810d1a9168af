package dev.multipaxos.transport.netty.io;

import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.lang.module.ModuleDescriptor.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks the application's Netty: it should be version 4.1 or 4.2, no artifact should be missing, and all artifacts
 * should have the same version. This class references no Netty class, because Netty may be missing.
 */
public final class NettyVersion {

    private static final OneLineLog LOG = OneLineLog.of(NettyVersion.class);

    private static final Version OLDEST = Version.parse("4.1.85.Final"); // the tests also run with this version
    private static final Version NEXT_LINE = Version.parse("4.2");

    /**
     * A Netty artifact.
     *
     * @param example the name of a class in this artifact; the class must not depend on any other artifact
     * @param inner whether this is one of Netty's core artifacts. A core artifact of version 4.1 cannot be mixed with
     *     any artifact of version 4.2
     */
    record Artifact(String id, String example, boolean inner) {}

    /** The transport's direct and transitive dependencies. */
    static final List<Artifact> NEEDED = List.of(
            new Artifact("netty-common", "io.netty.util.Version", true),
            new Artifact("netty-buffer", "io.netty.buffer.Unpooled", true),
            new Artifact("netty-transport", "io.netty.channel.ChannelOutboundBuffer", true),
            new Artifact("netty-resolver", "io.netty.resolver.ResolvedAddressTypes", false),
            new Artifact("netty-codec", "io.netty.handler.codec.DecoderResult", false),
            new Artifact("netty-handler", "io.netty.handler.timeout.IdleStateEvent", false),
            new Artifact("netty-transport-native-unix-common", "io.netty.channel.unix.Limits", false),
            new Artifact("netty-transport-classes-epoll", "io.netty.channel.epoll.Epoll", false));

    private NettyVersion() {}

    /**
     * Checks that the transport can run with the available Netty.
     *
     * @throws IOException if the transport cannot run; the message gives the versions found, the versions required and
     *     the fix
     */
    public static void check() throws IOException {
        List<String> missing = new ArrayList<>();
        List<String> found = new ArrayList<>();
        TreeSet<Version> versions = new TreeSet<>();
        boolean hasOldInner = false;
        for (Artifact artifact : NEEDED) {
            try {
                Class<?> example = Class.forName(artifact.example(), false, NettyVersion.class.getClassLoader());
                Version version = version(example);
                if (version != null) {
                    found.add(artifact.id() + " " + version);
                    versions.add(version);
                    hasOldInner |= artifact.inner() && version.compareTo(NEXT_LINE) < 0;
                }
            } catch (ClassNotFoundException e) {
                missing.add(artifact.id());
            }
        }
        if (!missing.isEmpty()) {
            throw new IOException("the transport needs Netty, but " + String.join(", ", missing)
                    + (missing.size() == 1 ? " is" : " are") + " not on the path: do not exclude the dependencies of"
                    + " dev.multipaxos:paxos-transport-netty, or add them explicitly");
        }
        if (versions.isEmpty()) {
            return; // Netty was repackaged, for example into a fat jar, so its version is unknown
        }
        String remedy = " (" + String.join(", ", found) + "): use one version for all of them, " + OLDEST
                + " or later, by importing io.netty:netty-bom before other BOMs";
        if (versions.first().compareTo(OLDEST) < 0) {
            throw new IOException("the transport cannot run with a Netty this old" + remedy);
        }
        if (hasOldInner && versions.last().compareTo(NEXT_LINE) >= 0) {
            throw new IOException("the transport cannot run with Netty 4.1 and 4.2 mixed" + remedy);
        }
        if (versions.size() > 1) {
            LOG.warn("Netty's artifacts have different versions, a combination that is not tested{}", remedy);
        }
    }

    /** {@return the version of the class's artifact, or null if it is unknown} */
    private static @Nullable Version version(Class<?> example) {
        Module module = example.getModule();
        if (module.isNamed()) {
            return module.getDescriptor().version().orElse(null);
        }
        Package jar = example.getPackage();
        String title = jar.getImplementationTitle();
        String version = jar.getImplementationVersion();
        boolean isNettys = title != null && title.startsWith("Netty/"); // otherwise the version is the application's
        return isNettys && version != null ? Version.parse(version) : null;
    }
}
