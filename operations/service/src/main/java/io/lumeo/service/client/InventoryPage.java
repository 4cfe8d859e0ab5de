package io.lumeo.service.client;

import io.lumeo.storage.Inventory;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// A page of an inventory in wire format. Fields that volumes share are sent once, as a template,
/// because parsing them per volume dominated the cost of a listing.
///
/// @param system the inventory without its volumes
/// @param templates volumes in which the fields of a [InventoryRow] are blank
/// @param rows one per volume
public record InventoryPage(Inventory system, List<Volume> templates, List<InventoryRow> rows) {
  private static final InventoryRow BLANK =
      new InventoryRow(0, "", "", null, null, 0, Collections.emptySortedSet(), null, null);

  /// The per-volume fields.
  ///
  /// @param template the index of the template with the remaining fields
  /// @param usedBytes data usage; 0 if the volume reports none
  public record InventoryRow(
      int template,
      String uuid,
      String name,
      @Nullable String origin,
      @Nullable Instant createdAt,
      long usedBytes,
      SortedSet<String> tags,
      @Nullable String address,
      @Nullable Long sequence) {

    private static InventoryRow of(Volume volume, int template) {
      var data = volume.data();
      return new InventoryRow(
          template,
          volume.uuid(),
          volume.storedName(),
          volume.origin(),
          volume.createdAt(),
          data == null ? 0 : data.usedBytes(),
          volume.tags(),
          volume.attributes().address(),
          volume.attributes().sequence());
    }

    private boolean fitsOneOf(List<Volume> templates) {
      if (template < 0 || template >= templates.size()) {
        return false;
      }
      var data = templates.get(template).data();
      return usedBytes >= 0 && usedBytes <= (data == null ? 0 : data.sizeBytes());
    }

    /// Combines this row with a template.
    private Volume toVolume(Volume prototype) {
      var data = prototype.data();
      var attributes = prototype.attributes();
      return new Volume(
          uuid,
          name,
          prototype.pool(),
          prototype.kind(),
          prototype.sizeBytes(),
          prototype.path(),
          data == null ? null : new SpaceUsage(data.sizeBytes(), usedBytes),
          origin,
          createdAt,
          tags,
          prototype.active(),
          prototype.open(),
          prototype.readOnly(),
          prototype.fileSystem(),
          prototype.health(),
          prototype.capabilities(),
          prototype.layout(),
          attributes.with().address(address).sequence(sequence).alias(null).build());
    }
  }

  public InventoryPage {
    for (var row : rows) {
      if (!row.fitsOneOf(templates)) {
        throw new IllegalArgumentException("inventory row does not match its template");
      }
    }
  }

  /// The page with these volumes of an inventory.
  public static InventoryPage of(Inventory all, List<Volume> volumes) {
    var templates = new LinkedHashMap<Volume, Integer>();
    var rows = new ArrayList<InventoryRow>();
    for (var volume : volumes) {
      int template = templates.computeIfAbsent(BLANK.toVolume(volume), _ -> templates.size());
      rows.add(InventoryRow.of(volume, template));
    }
    var system = all.withVolumes(List.of());
    return new InventoryPage(system, List.copyOf(templates.keySet()), rows);
  }

  /// Returns the volumes that the rows describe.
  public List<Volume> volumes() {
    var volumes = new ArrayList<Volume>(rows.size());
    for (var row : rows) {
      volumes.add(row.toVolume(templates.get(row.template())).resolveAlias());
    }
    return volumes;
  }
}
