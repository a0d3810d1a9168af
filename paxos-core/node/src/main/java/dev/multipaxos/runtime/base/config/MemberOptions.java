package dev.multipaxos.runtime.base.config;

import dev.multipaxos.Limits;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.FeatureLevels;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The options of a node or host, with their defaults. Each is documented at the method of {@code PaxosNode.Builder}
 * or {@code PaxosHost.Builder} that sets it.
 *
 * <p>A builder sets the fields of its own instance, and {@code start()} passes a copy to the runtime. The runtime never
 * changes an instance, so any thread may read it. To derive other options, as a host does for each of its groups, use
 * {@link #with}. Copies are shallow, so a field must not hold a mutable collection.
 */
public final class MemberOptions implements Cloneable {

    /** The id of the node or host; 0 if it joins with any free id. */
    public int id;

    /** The initial members; null if they were not specified. */
    public @Nullable Membership membership;

    /** How the member joins a running cluster; null if it starts as an initial member. */
    public @Nullable JoinConfig joinConfig;

    /** The listen address; null to listen on {@link #address}. */
    public @Nullable String bind;

    public @Nullable DurableStorage storage;
    public @Nullable Transport transport;
    public Timing timing = Timing.defaults();
    public Limits limits = Limits.defaults();
    public Retention retention = Retention.defaults();
    public int version;
    public int responseFormat;
    public boolean forgetRefusal;

    /** Null if it was not specified, so that only a local member bootstraps by itself. */
    public @Nullable Boolean allowBootstrap;

    public boolean allowEphemeralStorage;

    // Only start() reads these. It merges the first into joinConfig.
    public String zone = "";
    public @Nullable Path requireMarker;

    // Only the builder of a node sets these.
    public int group = 1;
    public int priority;
    public boolean forceOnLoop;

    // Only the builder of a host sets these.
    public int groupsMax = 20_000;

    /** The feature level that the member supports. Only simulations lower it, to act as an earlier library. */
    public int libraryLevel = FeatureLevels.KNOWN;

    /** {@return a mutable list of the problems with the options that are single values} */
    public List<String> valueProblems() {
        List<String> problems = new ArrayList<>();
        if (version < 0) {
            problems.add("version " + version + " must not be negative");
        }
        if (responseFormat < 0) {
            problems.add("responseFormat " + responseFormat + " must not be negative");
        }
        if (groupsMax < 0) {
            problems.add("groupsMax " + groupsMax + " must not be negative");
        }
        return problems;
    }

    /** {@return the problems with the options that have their own class} */
    public List<String> sectionProblems() {
        List<String> problems = new ArrayList<>(timing.problems());
        problems.addAll(limits.problems());
        problems.addAll(retention.problems());
        return problems;
    }

    /** Makes the member an initial member. */
    public void member(int id, Membership membership) {
        this.id = id;
        this.membership = Objects.requireNonNull(membership, "membership");
        this.joinConfig = null;
    }

    /** Makes the member join a running cluster through the seeds. */
    public void join(Member self, String... seeds) {
        Objects.requireNonNull(self, "self");
        List<String> stripped = Stream.of(seeds).map(String::strip).toList();
        join(self.id(), new JoinConfig(self.address(), Bytes.EMPTY, List.of(), stripped, self.zone()));
    }

    /** Makes the member join as the configuration describes. */
    public void join(int id, JoinConfig joinConfig) {
        this.id = id;
        this.membership = null;
        this.joinConfig = joinConfig;
    }

    /** {@return a copy to which the change was applied} */
    public MemberOptions with(Consumer<MemberOptions> change) {
        try {
            MemberOptions copy = (MemberOptions) super.clone();
            change.accept(copy);
            return copy;
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }

    /** {@return the initial members; empty if they were not specified} */
    public Membership initialMembers() {
        return membership == null ? Membership.of(List.of()) : membership;
    }

    // The remaining methods require valid options.

    public DurableStorage storage() {
        return Objects.requireNonNull(storage);
    }

    public Transport transport() {
        return Objects.requireNonNull(transport);
    }

    public String listenAddress() {
        return bind != null ? bind : address();
    }

    /** {@return the member's advertised address, {@code host:port}} */
    public String address() {
        return joinConfig != null ? joinConfig.address() : initialMember().address();
    }

    /** {@return a node's zone; empty if none is configured} A host's zone is in its {@code HostSettings}. */
    public String memberZone() {
        return joinConfig != null ? joinConfig.zone() : initialMember().zone();
    }

    private Member initialMember() {
        return initialMembers().members().stream()
                .filter(member -> member.id() == id)
                .findFirst()
                .orElseThrow();
    }
}
