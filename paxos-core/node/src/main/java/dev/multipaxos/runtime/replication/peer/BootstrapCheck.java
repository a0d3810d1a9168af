package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.Limits;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfig.InitialMember;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Holds two bootstrap configurations for comparison: the stored configuration and the configuration that was given for
 * this start. Equivalent configurations may spell an address differently. The exact bytes of the stored record
 * determine the cluster's identity.
 *
 * @param record the stored configuration, or the configuration of this start if the storage is new
 * @param encoded the stored encoding of {@code record}
 * @param configured the configuration of this start
 * @param asWritten the configuration of this start, with addresses exactly as they were given
 * @param isReported whether the storage reports its bootstrap configuration
 */
public record BootstrapCheck(
        BootstrapConfig record,
        Bytes encoded,
        BootstrapConfig configured,
        BootstrapConfig asWritten,
        boolean isReported) {

    /**
     * Reads the bootstrap configuration from the storage, which is not open yet.
     *
     * @throws StorageException if the storage cannot be read
     */
    public static BootstrapCheck of(NodeSettings<?, ?> settings) throws StorageException {
        JoinConfig joinConfig = settings.joinConfig();
        if (joinConfig != null) {
            BootstrapCheck found = found(joinConfig.bootstrapRecord());
            checkKind(settings, found.record());
            return found;
        }
        BootstrapConfig asWritten = configured(settings);
        Bytes stored = settings.storage().foundingRecord();
        if (stored == null) {
            // This storage implementation does not return its stored bootstrap record. Instead, the storage itself
            // compares that record with the configured one. Do not normalize the addresses, because the stored record
            // may come from an earlier version, which stored them as given.
            return of(asWritten);
        }
        BootstrapConfig configured = withAddresses(asWritten, Address::plain);
        if (stored.length() == 0) {
            return new BootstrapCheck(configured, BootstrapConfigCodec.encode(configured), configured, asWritten, true);
        }
        try {
            BootstrapConfig record = BootstrapConfigCodec.decode(stored);
            checkKind(settings, record);
            // The builder's member(…) method specifies neither the cluster's name nor the data that the cluster was
            // restored from (its origin), so take both from the stored record.
            asWritten = asWritten.withOrigin(record.origin()).withName(record.name());
            configured = configured.withOrigin(record.origin()).withName(record.name());
            return new BootstrapCheck(record, stored, record.equals(asWritten) ? record : configured, asWritten, true);
        } catch (WireException e) {
            throw new StorageException(
                    StorageException.Code.UNKNOWN_VERSION,
                    "the storage of node " + settings.node()
                            + " was bootstrapped by a version of the library that this version does not support: "
                            + e.getMessage() + ". Start that version, or a later one",
                    e);
        }
    }

    /**
     * Prevents a host from starting on the data directory of a standalone node, and a standalone node from starting on
     * the data directory of a host.
     */
    private static void checkKind(NodeSettings<?, ?> settings, BootstrapConfig stored) throws StorageException {
        boolean isHosts = stored.group() == BootstrapConfig.CATALOG;
        if (isHosts != (settings.group() == BootstrapConfig.CATALOG)) {
            throw new StorageException(
                    StorageException.Code.FOREIGN,
                    settings.storage() + " belongs to a " + (isHosts ? "PaxosHost" : "PaxosNode")
                            + ": open it with that class, or give this " + (isHosts ? "node" : "host")
                            + " its own directory",
                    null);
        }
    }

    /** A joining node has no bootstrap configuration of its own, so it adopts the cluster's configuration. */
    private static BootstrapCheck found(Bytes encoded) {
        try {
            BootstrapConfig record = BootstrapConfigCodec.decode(encoded);
            return new BootstrapCheck(record, encoded, record, record, true);
        } catch (WireException e) {
            throw new IllegalStateException("cannot decode a founding record that was decoded before", e);
        }
    }

    /** {@return the check for a bootstrap configuration that the caller supplies, instead of one read from storage} */
    public static BootstrapCheck of(BootstrapConfig record) {
        return new BootstrapCheck(record, BootstrapConfigCodec.encode(record), record, record, false);
    }

    private static BootstrapConfig configured(NodeSettings<?, ?> settings) {
        return record(settings.group(), settings.membership(), settings.limits());
    }

    /** Builds a bootstrap record from the initial members and limits, keeping the addresses as they were given. */
    public static BootstrapConfig record(int group, Membership membership, Limits limits) {
        int count = membership.zones().isEmpty()
                ? membership.members().size()
                : membership.zones().size();
        boolean majority = membership.phase1() == 0;
        Quorums quorums =
                majority ? Quorums.majority(count) : new Quorums(count, membership.phase1(), membership.phase2());
        String system = membership.zones().isEmpty() ? majority ? "majority" : "flexible" : BootstrapConfig.ZONES;
        List<InitialMember> members = new ArrayList<>();
        for (Member member : membership.members()) {
            members.add(new InitialMember(member.id(), member.address(), member.zone()));
        }
        return new BootstrapConfig(
                group,
                limits.alpha(),
                limits.valueBytes(),
                limits.frameBytes(),
                system,
                quorums.phase1(),
                quorums.phase2(),
                members);
    }

    /**
     * Computes the feature levels that a node supports. Size limits are included only if they exceed the limits in the
     * bootstrap record.
     */
    public static FeatureLevels levels(GroupConfig<?, ?> settings, BootstrapConfig bootstrapConfig) {
        Limits limits = settings.limits();
        return new FeatureLevels(
                settings.options().libraryLevel,
                settings.version(),
                limits.valueBytes() > bootstrapConfig.valueBytesMax() ? limits.valueBytes() : 0,
                limits.frameBytes() > bootstrapConfig.frameBytesMax() ? limits.frameBytes() : 0);
    }

    /**
     * {@return whether the configured record matches the stored record except for larger limits} The cluster adopts the
     * larger limits once all members are configured with them.
     */
    public boolean raisesLimits() {
        return hasNoLess(record, configured) && matchesConfigured(withLimitsOf(record, configured));
    }

    /** {@return whether {@code other} is equivalent to {@code one} except for larger limits} */
    static boolean raisesLimits(BootstrapConfig one, BootstrapConfig other) {
        return hasNoLess(one, other) && meanTheSame(one, withLimitsOf(one, other));
    }

    private static boolean hasNoLess(BootstrapConfig one, BootstrapConfig other) {
        return other.valueBytesMax() >= one.valueBytesMax() && other.frameBytesMax() >= one.frameBytesMax();
    }

    private static BootstrapConfig withLimitsOf(BootstrapConfig one, BootstrapConfig other) {
        return other.withLimits(one.valueBytesMax(), one.frameBytesMax());
    }

    /** {@return a copy of the record with each address rewritten by the function} */
    public static BootstrapConfig withAddresses(BootstrapConfig record, UnaryOperator<String> written) {
        List<InitialMember> members = new ArrayList<>();
        for (InitialMember member : record.members()) {
            members.add(new InitialMember(member.node(), written.apply(member.address()), member.zone()));
        }
        return record.withMembers(members);
    }

    /** {@return whether the stored and configured records are equivalent} */
    public boolean matchesConfigured() {
        return matchesConfigured(configured);
    }

    private boolean matchesConfigured(BootstrapConfig candidate) {
        // If there is only one member, no node connects to it, so its address is ignored.
        boolean alone = record.members().size() == 1;
        return alone ? meanTheSame(record, candidate, address -> "") : meanTheSame(record, candidate);
    }

    /** {@return whether two bootstrap records differ at most in how addresses are written} */
    static boolean meanTheSame(BootstrapConfig one, BootstrapConfig other) {
        return meanTheSame(one, other, Address::plain);
    }

    private static boolean meanTheSame(BootstrapConfig one, BootstrapConfig other, UnaryOperator<String> meaning) {
        return withAddresses(one, meaning).equals(withAddresses(other, meaning));
    }

    /**
     * Chooses the corrected bootstrap record for a node that has never voted. Earlier versions stored addresses as they
     * were given, without normalizing them. This node may have connected to peers whose bootstrap record has such
     * addresses. If so, this node does not normalize the addresses in its own record either, so that the records match.
     * Those peers may have voted, in which case they cannot change their bootstrap record.
     *
     * @param met the peers that are recorded in this node's journal, each with its cluster id
     * @return the configuration of this start; this object if no correction is needed
     */
    public BootstrapCheck corrected(Collection<PeerStorageRecord> met) {
        BootstrapCheck written = of(asWritten);
        boolean known = met.stream().anyMatch(peer -> peer.cluster() == written.cluster());
        BootstrapCheck wanted = known ? written : of(configured);
        return wanted.record.equals(record) ? this : wanted;
    }

    /** {@return the cluster id} */
    public long cluster() {
        return BootstrapConfigCodec.clusterId(encoded);
    }

    /** {@return the differences between the stored and configured records} */
    String correction() {
        return differences(record, "at bootstrap", configured, "now");
    }

    /**
     * {@return the exception for a node that has already voted and whose stored record does not match the configured
     * record}
     */
    public StorageException refusal(int node) {
        return new StorageException(
                StorageException.Code.FOREIGN,
                "the cluster of node " + node + " was bootstrapped with a different configuration: " + correction()
                        + ". Start the node with the original configuration: because it has voted, the only possible"
                        + " change is to raise Limits.valueBytes and frameBytes. For any other change, bootstrap a"
                        + " new cluster on empty directories",
                null);
    }

    /**
     * Lists every setting in which two bootstrap records differ, with both values.
     *
     * @param atOne the label for the values of {@code one}
     * @param atOther the label for the values of {@code other}
     * @return for instance {@code Limits.alpha 512 at node 2, 1024 at node 1}
     */
    public static String differences(BootstrapConfig one, String atOne, BootstrapConfig other, String atOther) {
        List<String> found = new ArrayList<>();
        Differ differ = (what, left, right) -> {
            if (!Objects.equals(left, right)) {
                found.add(what + " " + left + " " + atOne + ", " + right + " " + atOther);
            }
        };
        differ.compare("cluster name", PeerText.quoted(one.name()), PeerText.quoted(other.name()));
        differ.compare("group", one.group(), other.group());
        differ.compare("Limits.alpha", one.alpha(), other.alpha());
        differ.compare("Limits.valueBytes", one.valueBytesMax(), other.valueBytesMax());
        differ.compare("Limits.frameBytes", one.frameBytesMax(), other.frameBytesMax());
        differ.compare("quorums", quorums(one), quorums(other));
        differ.compare("origin", past(one), past(other));
        compareMembers(addresses(one, Address::plain), addresses(other, Address::plain), differ);
        // The records are equivalent, but were stored by versions that did not normalize addresses.
        if (found.isEmpty()) {
            compareMembers(
                    addresses(one, UnaryOperator.identity()), addresses(other, UnaryOperator.identity()), differ);
        }
        return String.join("; ", found);
    }

    private static String past(BootstrapConfig record) {
        BootstrapConfig.Origin origin = record.origin();
        return origin == null ? "none" : origin.text();
    }

    private interface Differ {
        void compare(String what, Object one, Object other);
    }

    private static void compareMembers(Map<Integer, String> one, Map<Integer, String> other, Differ differ) {
        TreeSet<Integer> all = new TreeSet<>(one.keySet());
        all.addAll(other.keySet());
        all.forEach(id -> differ.compare("member " + id, one.getOrDefault(id, "none"), other.getOrDefault(id, "none")));
    }

    private static Map<Integer, String> addresses(BootstrapConfig record, UnaryOperator<String> written) {
        return record.members().stream()
                .collect(Collectors.toMap(
                        InitialMember::node,
                        member -> written.apply(member.address())
                                + (member.zone().isEmpty() ? "" : " in zone " + member.zone()),
                        (a, b) -> a,
                        TreeMap::new));
    }

    private static String quorums(BootstrapConfig record) {
        return record.quorumSystem().equals("majority")
                ? "majority"
                : record.phase1() + " (phase 1) and " + record.phase2() + " (phase 2)"
                        + (record.quorumSystem().equals(BootstrapConfig.ZONES)
                                ? " of " + record.voters() + " zones"
                                : "");
    }
}
