package io.lumeo.block.holder;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.lumeo.block.holder.VolumeHolder.Access;
import io.lumeo.block.holder.VolumeHolder.KubernetesNode;
import io.lumeo.block.holder.VolumeHolder.LocalAttachment;
import io.lumeo.block.holder.VolumeHolder.LocalGuest;
import io.lumeo.block.holder.VolumeHolder.RemoteAttachment;
import io.lumeo.block.holder.VolumeHolder.RemoteGuest;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A [VolumeHolder] as it is stored and sent: as JSON in REST, journals and the cluster's messages,
/// and as [text][#encode] in catalogs, the masters' log and NBD options. It has the fields of all
/// kinds; those that do not apply are empty or null.
@JsonTypeName("VolumeHolder")
public record SerializedHolder(
    String id,
    Kind kind,
    Access access,
    String client,
    String host,
    String machine,
    String address,
    String gateway,
    @Nullable HolderLifetime lifetime,
    @Nullable TcpEndpoints endpoints,
    HolderRequest request) {

  /// The kind of a holder. A local attachment or guest has a lifetime, and a remote one has none.
  public enum Kind {
    ATTACHMENT,
    GUEST,
    NODE
  }

  static SerializedHolder of(VolumeHolder holder) {
    return switch (holder) {
      case LocalAttachment it -> of(it, Kind.ATTACHMENT, it.machine(), "", null);
      case RemoteAttachment it ->
          of(it, Kind.ATTACHMENT, it.machine(), Objects.requireNonNullElse(it.address(), ""), null);
      case LocalGuest it -> of(it, Kind.GUEST, "", "", null);
      case RemoteGuest it -> of(it, Kind.GUEST, "", "", it.endpoints());
      case KubernetesNode it -> of(it, Kind.NODE, "", "", null);
    };
  }

  private static SerializedHolder of(
      VolumeHolder holder,
      Kind kind,
      String machine,
      String address,
      @Nullable TcpEndpoints endpoints) {
    return new SerializedHolder(
        holder.id(),
        kind,
        holder.access(),
        holder.client(),
        holder.host(),
        machine,
        address,
        holder.gateway(),
        holder.localLifetime().orElse(null),
        endpoints,
        holder.request());
  }

  /// The holder that it describes.
  public VolumeHolder resolve() {
    return switch (kind) {
      case ATTACHMENT ->
          lifetime != null
              ? new LocalAttachment(id, access, host, machine, gateway, lifetime, request)
              : new RemoteAttachment(
                  id,
                  access,
                  client,
                  host,
                  machine,
                  address.isEmpty() ? null : address,
                  gateway,
                  request);
      case GUEST -> {
        if (lifetime != null) {
          yield new LocalGuest(id, access, client, host, gateway, lifetime, request);
        }
        if (endpoints == null) {
          throw new IllegalArgumentException("a guest has neither a lifetime nor endpoints");
        }
        yield new RemoteGuest(id, access, client, host, gateway, endpoints, request);
      }
      case NODE -> new KubernetesNode(id, gateway);
    };
  }

  /// Returns the URL-encoded components, separated by colons.
  public String encode() {
    var fields =
        new ArrayList<Object>(
            List.of(
                id,
                kind,
                access,
                client,
                host,
                machine,
                address,
                gateway,
                request.state(),
                request.id()));
    fields.addAll(
        endpoints == null
            ? List.of("")
            : List.of(endpoints.serverAddress(), endpoints.serverPort(), endpoints.clientPort()));
    if (lifetime != null) {
      fields.addAll(
          List.of(
              lifetime.boot(),
              lifetime.scope(),
              lifetime.pid(),
              lifetime.startTicks(),
              lifetime.path()));
    }
    return fields.stream()
        .map(field -> URLEncoder.encode(field.toString(), UTF_8))
        .collect(Collectors.joining(":"));
  }

  /// Parses the result of [#encode].
  ///
  /// @throws IllegalArgumentException if it is malformed
  public static SerializedHolder decode(String text) {
    var in =
        Stream.of(text.split(":", -1)).map(field -> URLDecoder.decode(field, UTF_8)).iterator();
    try {
      var id = in.next();
      var kind = Kind.valueOf(in.next());
      var access = Access.valueOf(in.next());
      var client = in.next();
      var host = in.next();
      var machine = in.next();
      var address = in.next();
      var gateway = in.next();
      var request = new HolderRequest(HolderRequest.RequestState.valueOf(in.next()), in.next());
      var server = in.next();
      var endpoints =
          server.isEmpty()
              ? null
              : new TcpEndpoints(server, Integer.parseInt(in.next()), Integer.parseInt(in.next()));
      var lifetime =
          in.hasNext()
              ? new HolderLifetime(
                  in.next(),
                  Long.parseLong(in.next()),
                  Long.parseLong(in.next()),
                  Long.parseLong(in.next()),
                  in.next())
              : null;
      return new SerializedHolder(
          id, kind, access, client, host, machine, address, gateway, lifetime, endpoints, request);
    } catch (NoSuchElementException e) {
      throw new IllegalArgumentException("a holder lacks a field", e);
    }
  }
}
