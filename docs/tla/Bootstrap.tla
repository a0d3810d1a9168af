------------------------------ MODULE Bootstrap ------------------------------
(* The rule by which a node with an empty directory takes the id of an initial member (decision 65).                  *)
(* A node collects responses one at a time, so the responses of a round can be out of date when it decides. Any       *)
(* directory can be wiped at any time. A directory is identified by its address and the number of earlier wipes.      *)
(* Joining with a new id is an ordinary membership change, which the module Members covers.                           *)
EXTENDS Naturals, FiniteSets
CONSTANTS Addresses, MaxWipes,
          NeedsAll,  \* FALSE: a node decides as soon as a majority has responded
          ChecksMet  \* FALSE: a node ignores that a responder has already met the initial member at its address
VARIABLES state, wipes, pins, responses, recalled
vars == <<state, wipes, pins, responses, recalled>>

None == MaxWipes + 1
Others(a) == Addresses \ {a}
NoPins == [b \in Addresses |-> None]
NoResponses == [b \in Addresses |-> "none"]
RECURSIVE Sum(_)
Sum(S) == IF S = {} THEN 0 ELSE LET a == CHOOSE x \in S : TRUE IN wipes[a] + Sum(S \ {a})

Init == /\ state = [a \in Addresses |-> "empty"]
        /\ wipes = [a \in Addresses |-> 0]
        /\ pins = [a \in Addresses |-> NoPins]
        /\ responses = [a \in Addresses |-> NoResponses]
        /\ recalled = [a \in Addresses |-> {}]   \* the voters that were wiped while this directory could vote

Ask(a, b) ==
  /\ state[a] = "empty" /\ responses[a][b] = "none"
  /\ responses' = [responses EXCEPT ![a][b] = IF ChecksMet /\ pins[b][a] # None THEN "met" ELSE state[b]]
  /\ UNCHANGED <<state, wipes, pins, recalled>>

NewRound(a) == /\ responses' = [responses EXCEPT ![a] = NoResponses]
               /\ UNCHANGED <<state, wipes, pins, recalled>>

Found(a) ==
  LET seen == {responses[a][b] : b \in Others(a)}
      responded == {b \in Others(a) : responses[a][b] # "none"}
  IN /\ state[a] = "empty"
     /\ IF NeedsAll THEN responded = Others(a) ELSE 2 * (Cardinality(responded) + 1) > Cardinality(Addresses)
     /\ "met" \notin seen
     /\ ~({"empty", "voting"} \subseteq seen)
     /\ state' = [state EXCEPT ![a] = "waiting"]
     /\ responses' = [responses EXCEPT ![a] = NoResponses]
     /\ UNCHANGED <<wipes, pins, recalled>>

\* The handshake makes both sides record the other's directory, unless one of them has recorded a different one.
Meet(a, b) ==
  /\ state[a] # "empty" /\ state[b] # "empty"
  /\ pins[a][b] \in {None, wipes[b]} /\ pins[b][a] \in {None, wipes[a]}
  /\ pins' = [pins EXCEPT ![a][b] = wipes[b], ![b][a] = wipes[a]]
  /\ UNCHANGED <<state, wipes, responses, recalled>>

\* The bootstrap barrier (decision 22).
Confirm(a) ==
  /\ state[a] = "waiting"
  /\ 2 * Cardinality({b \in Others(a) : pins[b][a] = wipes[a]}) > Cardinality(Others(a))
  /\ state' = [state EXCEPT ![a] = "voting"]
  /\ UNCHANGED <<wipes, pins, responses, recalled>>

Wipe(a) ==
  /\ Sum(Addresses) < MaxWipes /\ state[a] # "empty"
  /\ state' = [state EXCEPT ![a] = "empty"]
  /\ wipes' = [wipes EXCEPT ![a] = @ + 1]
  /\ pins' = [pins EXCEPT ![a] = NoPins]
  /\ recalled' = [b \in Addresses |->
                    IF b = a THEN {}
                    ELSE IF state[a] = "voting" /\ state[b] = "voting" THEN recalled[b] \cup {a} ELSE recalled[b]]
  /\ UNCHANGED <<responses>>

Next == \E a \in Addresses : \/ NewRound(a) \/ Found(a) \/ Confirm(a) \/ Wipe(a)
                             \/ \E b \in Others(a) : Ask(a, b) \/ Meet(a, b)
Spec == Init /\ [][Next]_vars

\* While a directory of the cluster survives, no node takes the id of a member that has lost its votes.
NoIdIsTakenAgain == \A b \in Addresses : \A a \in recalled[b] : state[a] = "empty"
=============================================================================
