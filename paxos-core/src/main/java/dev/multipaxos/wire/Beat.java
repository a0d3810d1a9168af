package dev.multipaxos.wire;

import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.wire.proto.HostProto;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * What a host tells another one every heartbeat, for all their groups together ({@code docs/internals/hosts.md}).
 *
 * @param sender who says it, and how he is
 * @param heard what he has of the receiver
 * @param claims what has changed in which groups he leads
 */
public record Beat(Sender sender, Heard heard, Claims claims) {

    /**
     * Who sends a beat.
     *
     * @param storageId its storage
     * @param life how often that was opened
     * @param position its durable journal position
     * @param number counts the heartbeats of this life
     * @param inTouch the hosts that it hears and that hear it, ascending
     * @param load what the groups weigh that it leads
     * @param able whether its disk lets it lead
     */
    public record Sender(
            long storageId, long life, long position, long number, List<Integer> inTouch, long load, boolean able) {}

    /**
     * What the sender has of the receiver.
     *
     * @param life of the receiver, in which it was heard; 0 if it was not heard lately
     * @param number of the last beat
     * @param claims it has all claims up to this number
     * @param lacksClaims whether it knows of later ones
     */
    public record Heard(long life, long number, long claims, boolean lacksClaims) {}

    /**
     * The claims that have the numbers above {@code from} and up to {@code to}, but for those that later ones have
     * replaced.
     *
     * @param from the number before the first
     * @param to the number of the last
     * @param all the claims
     */
    public record Claims(long from, long to, List<Claim> all) {}

    /**
     * That the sender leads a group. It says what a heartbeat would, and holds until another one is made.
     *
     * @param group the group
     * @param ballot with which it leads; {@link Ballot#ZERO} if it does not any more
     * @param chosenUpTo a prefix that was chosen while it led with that
     */
    public record Claim(int group, Ballot ballot, long chosenUpTo) {

        public boolean isWithdrawn() {
            return ballot.equals(Ballot.ZERO);
        }
    }

    /** The first part of the frame: no other frame has a head of no bytes. */
    public static final Bytes HEAD = Bytes.wrap(new byte[1]);

    private static final Parser<HostProto.HostBeat> PARSER = Head.parser(HostProto.HostBeat.parser());
    private static final int NUMBERS_OF_A_CLAIM = 4;

    /** {@return whether a frame is a beat} */
    public static boolean isIn(Bytes frame) {
        return frame.length() > 0 && frame.get(0) == 0;
    }

    /** {@return the second part of the frame} */
    public Bytes body() {
        HostProto.HostBeat.Builder proto = HostProto.HostBeat.newBuilder()
                .setStorageId(sender.storageId())
                .setLife(sender.life())
                .setPosition(sender.position())
                .setNumber(sender.number())
                .addAllInTouch(sender.inTouch())
                .setLoad(sender.load())
                .setAble(sender.able())
                .setHeardLife(heard.life())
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
     * Reads a beat.
     *
     * @param frame for which {@link #isIn} holds; anything at all may follow
     * @return the beat
     * @throws WireException if it is not valid
     */
    public static Beat decode(Bytes frame) throws WireException {
        try {
            HostProto.HostBeat proto = PARSER.parseFrom(frame.array(), frame.offset() + 1, frame.length() - 1);
            return new Beat(
                    new Sender(
                            proto.getStorageId(),
                            proto.getLife(),
                            proto.getPosition(),
                            proto.getNumber(),
                            List.copyOf(proto.getInTouchList()),
                            proto.getLoad(),
                            proto.getAble()),
                    new Heard(
                            proto.getHeardLife(),
                            proto.getHeardNumber(),
                            proto.getHeardClaims(),
                            proto.getLacksClaims()),
                    new Claims(proto.getClaimsFrom(), proto.getClaimsTo(), claimsOf(proto)));
        } catch (IOException e) {
            throw Head.invalid("beat of a host", e);
        }
    }

    private static List<Claim> claimsOf(HostProto.HostBeat proto) throws WireException {
        if (proto.getClaimsCount() % NUMBERS_OF_A_CLAIM != 0) {
            throw Head.bad("a beat with a part of a claim");
        }
        List<Claim> claims = new ArrayList<>();
        for (int at = 0; at < proto.getClaimsCount(); at += NUMBERS_OF_A_CLAIM) {
            long round = Head.notNegative("the round of a claim", proto.getClaims(at + 1));
            claims.add(new Claim(
                    Head.group(small(proto.getClaims(at))),
                    round == 0
                            ? Ballot.ZERO
                            : new Ballot(round, Head.node("the leader", small(proto.getClaims(at + 2)))),
                    Head.notNegative("the end of the chosen prefix", proto.getClaims(at + 3))));
        }
        return claims;
    }

    /** A cast would make the claim one of another group or leader. */
    private static int small(long id) throws WireException {
        if (id != (int) id) {
            throw Head.bad("a claim with the id " + id);
        }
        return (int) id;
    }
}
