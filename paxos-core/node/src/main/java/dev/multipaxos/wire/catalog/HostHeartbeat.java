package dev.multipaxos.wire.catalog;

import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.HostProto;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The single heartbeat that one host sends to another on behalf of all the groups that they share ({@code
 * docs/internals/hosts.md}).
 *
 * @param sender the sender's identity and health
 * @param heard the sender's acknowledgement of the heartbeats and claims that came from the other host; a claim is a
 *     host's announcement that it leads a group
 * @param claims changes to the set of groups that the sender leads
 */
public record HostHeartbeat(Sender sender, Heard heard, Claims claims) {

    /**
     * The identity and health of the sending host.
     *
     * @param storageId the id of the host's data directory
     * @param position the position up to which the host's journal is durable
     * @param number the sequence number of this heartbeat since the host started
     * @param reachable the hosts with which the sender exchanges heartbeats in both directions, ascending
     * @param load the sender's load from the groups that it leads, which the hosts use to balance leadership
     * @param canLead whether the sender's disk is healthy enough for the sender to lead groups
     */
    public record Sender(
            long storageId,
            long bootCount,
            long position,
            long number,
            List<Integer> reachable,
            long load,
            boolean canLead) {}

    /**
     * Acknowledges the heartbeats and claims that the sender has received from the other host.
     *
     * @param bootCount the boot count in the other host's last heartbeat; 0 if no heartbeat arrived recently
     * @param number the sequence number of that heartbeat
     * @param claims a claim number; the sender has received all claims up to this number
     * @param lacksClaims whether the sender knows that it is missing later claims
     */
    public record Heard(long bootCount, long number, long claims, boolean lacksClaims) {}

    /**
     * The claims with numbers above {@code from} and up to {@code to}, except those that later claims have replaced. A
     * host numbers its claims in order.
     */
    public record Claims(long from, long to, List<Claim> all) {}

    /**
     * Announces that the sender leads a group. A claim carries the same information as a group heartbeat and is valid
     * until it is replaced.
     *
     * @param ballot the leader's ballot; {@link Ballot#ZERO} if the sender no longer leads
     * @param chosenUpTo the last slot of a log prefix that was chosen while the sender led with this ballot
     */
    public record Claim(int group, Ballot ballot, long chosenUpTo) {

        public boolean isWithdrawn() {
            return ballot.equals(Ballot.ZERO);
        }
    }

    /**
     * The first part of the frame. An empty header identifies a heartbeat, because no other frame has an empty header.
     */
    public static final Bytes HEAD = Bytes.wrap(new byte[1]);

    private static final Parser<HostProto.HostHeartbeat> PARSER = HeaderFields.parser(HostProto.HostHeartbeat.parser());
    private static final int NUMBERS_OF_A_CLAIM = 4;

    /** {@return whether a frame is a host heartbeat} */
    public static boolean isIn(Bytes frame) {
        return frame.length() > 0 && frame.get(0) == 0;
    }

    /** {@return the second part of the frame} */
    public Bytes body() {
        HostProto.HostHeartbeat.Builder proto = HostProto.HostHeartbeat.newBuilder()
                .setStorageId(sender.storageId())
                .setBootCount(sender.bootCount())
                .setPosition(sender.position())
                .setNumber(sender.number())
                .addAllReachable(sender.reachable())
                .setLoad(sender.load())
                .setCanLead(sender.canLead())
                .setHeardBootCount(heard.bootCount())
                .setHeardNumber(heard.number())
                .setHeardClaims(heard.claims())
                .setLacksClaims(heard.lacksClaims())
                .setClaimsFrom(claims.from())
                .setClaimsTo(claims.to());
        for (Claim claim : claims.all()) {
            proto.addClaims(claim.group())
                    .addClaims(claim.ballot().round())
                    .addClaims(claim.ballot().node())
                    .addClaims(claim.chosenUpTo());
        }
        return Bytes.wrap(proto.build().toByteArray());
    }

    /**
     * Decodes a heartbeat.
     *
     * @param frame a frame for which {@link #isIn} is true; the bytes after the first are untrusted
     * @throws WireException if the frame is invalid
     */
    public static HostHeartbeat decode(Bytes frame) throws WireException {
        try {
            HostProto.HostHeartbeat proto = PARSER.parseFrom(frame.array(), frame.offset() + 1, frame.length() - 1);
            return new HostHeartbeat(
                    new Sender(
                            proto.getStorageId(),
                            proto.getBootCount(),
                            proto.getPosition(),
                            proto.getNumber(),
                            List.copyOf(proto.getReachableList()),
                            proto.getLoad(),
                            proto.getCanLead()),
                    new Heard(
                            proto.getHeardBootCount(),
                            proto.getHeardNumber(),
                            proto.getHeardClaims(),
                            proto.getLacksClaims()),
                    new Claims(proto.getClaimsFrom(), proto.getClaimsTo(), claimsOf(proto)));
        } catch (IOException e) {
            throw HeaderFields.invalid("host heartbeat", e);
        }
    }

    private static List<Claim> claimsOf(HostProto.HostHeartbeat proto) throws WireException {
        if (proto.getClaimsCount() % NUMBERS_OF_A_CLAIM != 0) {
            throw HeaderFields.bad("a host heartbeat with an incomplete claim");
        }
        List<Claim> claims = new ArrayList<>();
        for (int at = 0; at < proto.getClaimsCount(); at += NUMBERS_OF_A_CLAIM) {
            long round = HeaderFields.notNegative("the round of a leader announcement", proto.getClaims(at + 1));
            claims.add(new Claim(
                    HeaderFields.group(small(proto.getClaims(at))),
                    round == 0
                            ? Ballot.ZERO
                            : new Ballot(round, HeaderFields.node("the leader", small(proto.getClaims(at + 2)))),
                    HeaderFields.notNegative("the end of the chosen prefix", proto.getClaims(at + 3))));
        }
        return claims;
    }

    /**
     * Checks that the id fits in an {@code int}, because a truncating cast would attribute the claim to another group
     * or leader.
     */
    private static int small(long id) throws WireException {
        if (id != (int) id) {
            throw HeaderFields.bad("a claim with the out-of-range id " + id);
        }
        return (int) id;
    }
}
