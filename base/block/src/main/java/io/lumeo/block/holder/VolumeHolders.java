package io.lumeo.block.holder;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolder.Access;
import io.lumeo.block.holder.VolumeHolder.Guest;
import io.lumeo.block.holder.VolumeHolder.KubernetesNode;
import io.lumeo.block.holder.VolumeHolder.LocalAttachment;
import io.lumeo.block.holder.VolumeHolder.RemoteGuest;
import io.lumeo.problem.Message;
import io.lumeo.problem.RemedyAction;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The record of who uses one volume, with all rules for changing it. Every method is a pure
/// function. A store replaces a record only if it still equals the one that the change began with.
///
/// @param version grows with each change, so that a cache can ignore a late reply
/// @param entries oldest first
public record VolumeHolders(long version, List<VolumeHolder> entries) {
  /// The record of a volume that has never been used.
  public static final VolumeHolders NONE = new VolumeHolders(0, List.of());

  /// These limit the metadata that clients can create.
  private static final int MAX_PASSIVE = 256;

  private static final int MAX_PASSIVE_PER_CLIENT = 64;

  /// Copies the list.
  public VolumeHolders {
    entries = List.copyOf(entries);
  }

  /// The holder with this ID.
  public Optional<VolumeHolder> find(String id) {
    return select(it -> it.id().equals(id)).stream().findFirst();
  }

  /// The entries that match.
  public List<VolumeHolder> select(Predicate<VolumeHolder> filter) {
    return entries.stream().filter(filter).toList();
  }

  /// The entries that are not blocked.
  public List<VolumeHolder> active() {
    return select(it -> it.access() != Access.BLOCKED);
  }

  /// This record, unless `other` is at least as new.
  public VolumeHolders orNewer(VolumeHolders other) {
    return other.version >= version ? other : this;
  }

  /// Checks that the volume may be rolled back or shrunk.
  ///
  /// @throws StorageException.Busy if that would break a holder
  public void requireUnused(String volume) throws StorageException {
    requireNone(volume, active());
  }

  /// Checks that the volume may be renamed or deleted. A blocked guest would reconnect to the next
  /// volume with its name.
  ///
  /// @throws StorageException.Busy if it has any entry
  public void requireEmpty(String volume) throws StorageException {
    requireUnused(volume);
    if (!entries.isEmpty()) {
      throw new StorageException.Busy(
          Message.of(
              "the detached guest %s could reconnect to a later volume named '%s'",
              entries.getFirst().name(), volume),
          RemedyAction.DETACH_VOLUME
              .of(volume)
              .withInstruction("stop that guest, and run '{command} --unblock'"));
    }
  }

  /// Checks that a client without an entry may write.
  ///
  /// @throws StorageException.Busy if the volume has a writer, a standby or a read-only attachment
  public void requireWritable(String volume) throws StorageException {
    requireNone(volume, select(VolumeHolders::excludesWriters));
  }

  /// Adds an attachment or a node, unless it is there.
  ///
  /// @throws StorageException.Busy if it or another holder may write, or if there are too many
  ///   readers
  public VolumeHolders attach(String volume, VolumeHolder wanted) throws StorageException {
    if (entries.contains(wanted)) {
      return this;
    }
    var writers = select(it -> it.mayWrite() && !isNodeOf(it, wanted));
    if (!wanted.mayWrite() && !writers.isEmpty()) {
      throw new StorageException.Busy(
          Message.of(
              "%s, so a read-only mount would be inconsistent; mount a snapshot or a clone instead",
              describe(volume, writers)));
    }
    requireNone(
        volume,
        select(it ->
            it.id().equals(wanted.id())
                || (wanted.mayWrite()
                    && excludesWriters(it)
                    && !isNodeOf(it, wanted)
                    && !isNodeOf(wanted, it))));
    return add(volume, wanted);
  }

  /// The entry that a guest's new connection continues. A blocked one has precedence, and then the
  /// writer.
  ///
  /// @param connected the IDs of the entries that have a connection
  public Optional<VolumeHolder> resumedBy(Guest guest, Set<String> connected) {
    return blocking(guest)
        .or(() ->
            disconnectedTwins(guest, connected).stream()
                .min(Comparator.comparing(VolumeHolder::access)));
  }

  /// The blocklist entry for a guest.
  public Optional<VolumeHolder> blocking(Guest guest) {
    return select(it -> it.access() == Access.BLOCKED && it.hasSameOrigin(guest)).stream()
        .findFirst();
  }

  /// Ensures that [#resumedBy] finds an entry. The first guest becomes the writer, and later ones
  /// stand by. Only a guest can be succeeded, so beside an attachment it only reads.
  ///
  /// @param guest a reader if a client without an entry is writing
  /// @throws StorageException.Busy if there are too many guests
  public VolumeHolders open(String volume, Guest guest, Set<String> connected)
      throws StorageException {
    var resumed = resumedBy(guest, connected).orElse(null);
    if (resumed == null) {
      var rivals = select(VolumeHolders::excludesWriters);
      boolean mayWrite = guest.mayWrite() && rivals.stream().allMatch(it -> it instanceof Guest);
      return add(
          volume,
          guest.withAccess(
              !mayWrite ? Access.READER : rivals.isEmpty() ? Access.WRITER : Access.STANDBY));
    }
    var twins = disconnectedTwins(guest, connected);
    // If one of several indistinguishable guests was refused, this may be that one.
    var settled =
        twins.stream().allMatch(VolumeHolder::mayWrite)
            ? release(it -> twins.contains(it) && !it.equals(resumed))
            : refuse(twins::contains);
    return settled.replace(
        it -> it.id().equals(resumed.id()) && it.access() != Access.BLOCKED,
        it ->
            it instanceof RemoteGuest old && guest instanceof RemoteGuest now
                ? old.withEndpoints(now.endpoints())
                : it);
  }

  /// Passes a guest's rights to its newer connection, if it has made one while the lost one was
  /// half-open.
  ///
  /// @param connected as for [#resumedBy]
  public VolumeHolders reconnect(String lostId, Set<String> connected) {
    return find(lostId)
        .filter(VolumeHolder::mayWrite)
        .flatMap(lost ->
            select(it ->
                    it.access() == Access.STANDBY
                        && it.hasSameOrigin(lost)
                        && connected.contains(it.id()))
                .stream()
                .findFirst()
                .map(twin ->
                    replace(twin::equals, it -> it.withAccess(lost.access()))
                        .release(lost::equals)))
        .orElse(this);
  }

  /// Lets a holder write through a gateway.
  ///
  /// @throws StorageException.Busy if it stands by for a writer that is still there
  /// @throws StorageException.Denied if it can never write
  public VolumeHolders claim(String volume, String id, String gateway) throws StorageException {
    var holder =
        find(id).filter(it -> it.access() != Access.BLOCKED).orElseThrow(() -> detached(volume));
    if (holder.access() == Access.READER) {
      var rivals = select(it -> excludesWriters(it) && it.access() != Access.STANDBY);
      throw new StorageException.Denied(
          Message.of(
              "this client may only read, because %s; connect it again when the volume is free",
              rivals.isEmpty()
                  ? Message.of("'%s' had another writer", volume)
                  : describe(volume, rivals)));
    }
    if (holder.access() == Access.STANDBY) {
      requireNone(volume, select(it -> it.access() == Access.WRITER));
    }
    return replace(
        holder::equals,
        it ->
            (it instanceof Guest guest ? guest.withGateway(gateway) : it)
                .withAccess(Access.WRITER));
  }

  /// Makes the selected guests readers permanently: their caches are out of date once another
  /// client has written.
  public VolumeHolders refuse(Predicate<VolumeHolder> selected) {
    return replace(
        selected.and(it -> it instanceof Guest && it.mayWrite()),
        it -> it.withAccess(Access.READER));
  }

  /// Changes the request of the selected holders.
  public VolumeHolders request(
      Predicate<VolumeHolder> selected, UnaryOperator<HolderRequest> step) {
    return replace(selected, it -> it.withRequest(step.apply(it.request())));
  }

  /// Removes entries. A standby that is left alone becomes the writer.
  public VolumeHolders release(Predicate<VolumeHolder> selected) {
    var rest = with(select(selected.negate()));
    return rest.select(VolumeHolder::mayWrite).size() == 1
        ? rest.replace(VolumeHolder::mayWrite, it -> it.withAccess(Access.WRITER))
        : rest;
  }

  /// Detaches holders by force, and a node with its attachments. A guest is blocked, because it
  /// would otherwise reconnect as a new one.
  public VolumeHolders detach(Predicate<VolumeHolder> selected) {
    var chosen = select(selected);
    Predicate<VolumeHolder> affected =
        it ->
            chosen.contains(it)
                || chosen.stream()
                    .anyMatch(other ->
                        isNodeOf(other, it) || (it instanceof Guest && it.hasSameOrigin(other)));
    return replace(affected.and(it -> it instanceof Guest), it -> it.withAccess(Access.BLOCKED))
        .release(affected.and(it -> !(it instanceof Guest)));
  }

  /// The error for the I/O of a holder that has lost its entry or is blocked.
  public static StorageException detached(String volume) {
    return new StorageException.Denied(
        Message.of(
            "'%s' was detached from this client by force, or taken over; stop the client, and see the volume's holders",
            volume));
  }

  /// A read-only attachment caches what it has read, and would mix that with newer data.
  private static boolean excludesWriters(VolumeHolder holder) {
    return holder.mayWrite() || holder instanceof VolumeHolder.HostAttachment;
  }

  private static boolean isNodeOf(VolumeHolder node, VolumeHolder attachment) {
    return node instanceof KubernetesNode
        && attachment instanceof LocalAttachment
        && node.gateway().equals(attachment.gateway());
  }

  private List<VolumeHolder> disconnectedTwins(Guest guest, Set<String> connected) {
    return select(it ->
        it.hasSameOrigin(guest) && it.access() != Access.BLOCKED && !connected.contains(it.id()));
  }

  private VolumeHolders add(String volume, VolumeHolder holder) throws StorageException {
    int own = select(it -> it.client().equals(holder.client())).size();
    if (holder.access() != Access.WRITER
        && (entries.size() >= MAX_PASSIVE || own >= MAX_PASSIVE_PER_CLIENT)) {
      throw new StorageException.Busy(
          Message.of(
              "'%s' has %d holders already, %d of them of this client; detach one first",
              volume, entries.size(), own));
    }
    return with(Stream.concat(entries.stream(), Stream.of(holder)).toList());
  }

  private VolumeHolders replace(
      Predicate<VolumeHolder> selected, UnaryOperator<VolumeHolder> change) {
    return with(entries.stream().map(it -> selected.test(it) ? change.apply(it) : it).toList());
  }

  private VolumeHolders with(List<VolumeHolder> changed) {
    return changed.equals(entries) ? this : new VolumeHolders(version + 1, changed);
  }

  private static void requireNone(String volume, List<VolumeHolder> obstacles)
      throws StorageException {
    if (!obstacles.isEmpty()) {
      throw new StorageException.Busy(
          describe(volume, obstacles),
          RemedyAction.DETACH_VOLUME
              .of(volume)
              .withInstruction(
                  "unmount it or stop the guest; if its machine is down, run '{command} --force'"));
    }
  }

  private static Message describe(String volume, List<VolumeHolder> holders) {
    return Message.of(
        "'%s' is attached by %s",
        volume, holders.stream().map(VolumeHolder::describe).collect(Collectors.joining(", ")));
  }
}
