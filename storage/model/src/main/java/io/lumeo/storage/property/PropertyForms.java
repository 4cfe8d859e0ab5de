package io.lumeo.storage.property;

import static io.lumeo.storage.property.PropertyTable.AUTO_EXTEND;
import static io.lumeo.storage.property.PropertyTable.COMMIT_PERIOD;
import static io.lumeo.storage.property.PropertyTable.DISCARD;
import static io.lumeo.storage.property.PropertyTable.ERROR_IF_NO_SPACE;
import static io.lumeo.storage.property.PropertyTable.LOW_WATER;
import static io.lumeo.storage.property.PropertyTable.MAX_BANDWIDTH;
import static io.lumeo.storage.property.PropertyTable.MAX_IOPS;
import static io.lumeo.storage.property.PropertyTable.MIN_REPLICAS;
import static io.lumeo.storage.property.PropertyTable.NO_SPACE_TIMEOUT;
import static io.lumeo.storage.property.PropertyTable.PINNED;
import static io.lumeo.storage.property.PropertyTable.PREFER_LOCAL;
import static io.lumeo.storage.property.PropertyTable.QUOTA;
import static io.lumeo.storage.property.PropertyTable.READ_ONLY;
import static io.lumeo.storage.property.PropertyTable.REPLICAS;
import static io.lumeo.storage.property.PropertyTable.THICK;
import static io.lumeo.storage.property.PropertyTable.ZERO_NEW_BLOCKS;

import io.lumeo.block.IoLimits;
import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonSchema;
import io.lumeo.common.json.OmitIfNull;
import io.lumeo.problem.SerializationProxy;
import io.lumeo.storage.Pool;
import io.lumeo.storage.naming.VolumeGrant;
import io.lumeo.storage.property.Property.Scope;
import io.lumeo.storage.property.PropertySchemas.PoolPropertyValues;
import io.lumeo.storage.property.PropertySchemas.VolumePropertyValues;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The JSON forms of property values in the REST API, command output, journals and backups. Each
/// has the object `properties`, and beside it the fields that release 0.3.0 had for single
/// properties. A new property needs no change here.
public final class PropertyForms {
  /// The properties that 0.3.0 called volume options.
  static final List<Property<?>> OPTIONS =
      List.of(REPLICAS, MIN_REPLICAS, THICK, PINNED, PREFER_LOCAL);

  private PropertyForms() {}

  /// Values without other fields.
  public record Plain(Map<String, Object> properties)
      implements SerializationProxy<PropertyValues> {
    static Plain of(PropertyValues values) {
      return new Plain(values.toJson());
    }

    @Override
    public PropertyValues resolve() {
      return read(properties);
    }
  }

  // --- volumes

  /// The values of a volume in an inventory or a list.
  public record Listed(
      @Nullable Long quotaBytes,
      @JsonSchema(VolumePropertyValues.class) @OmitIfNull @Nullable Map<String, Object> properties)
      implements SerializationProxy<PropertyValues> {
    static Listed of(PropertyValues values) {
      return new Listed(quotaOf(values), unlessEmpty(values));
    }

    @Override
    public PropertyValues resolve() {
      return quota(quotaBytes).with(read(properties));
    }
  }

  /// The values of a volume's REST resource.
  public record Shown(
      @Nullable Long quotaBytes,
      IoLimits ioLimits,
      @JsonSchema(VolumePropertyValues.class) @Nullable Map<String, Object> properties)
      implements SerializationProxy<PropertyValues> {
    static Shown of(PropertyValues values) {
      return new Shown(quotaOf(values), values.ioLimits(), values.toJson());
    }

    @Override
    public PropertyValues resolve() {
      return quota(quotaBytes).with(limits(ioLimits).withoutDefaults()).with(read(properties));
    }
  }

  /// The values of a new volume in a request or a backup.
  public record Initial(
      @Nullable Long quotaBytes,
      @Nullable Map<String, Object> options,
      @JsonSchema(VolumePropertyValues.class) @OmitIfNull @Nullable Map<String, Object> properties)
      implements SerializationProxy<PropertyValues> {
    /// Uses `properties` only where it must, so that a running server of 0.3.0 can read the rest.
    static Initial of(PropertyValues values) {
      var options = values.filter(it -> OPTIONS.contains(it) && !values.get(it).equals(0L));
      var texts = new TreeMap<String, Object>();
      options.properties().forEach(it -> texts.put(it.name(), values.format(it)));
      var written = quota(quotaOf(values)).with(options);
      return new Initial(
          quotaOf(values), texts, unlessEmpty(values.filter(it -> !written.has(it))));
    }

    @Override
    public PropertyValues resolve() {
      return merge(Scope.VOLUME, quota(quotaBytes).with(read(Scope.VOLUME, options)), properties);
    }
  }

  /// The settings in a change that creates a volume.
  public record Created(
      @Nullable Long quotaBytes,
      @Nullable Map<String, Object> options,
      @OmitIfNull @Nullable VolumeAccessSettings access,
      @JsonSchema(VolumePropertyValues.class) @OmitIfNull @Nullable Map<String, Object> properties)
      implements SerializationProxy<VolumeSettings> {
    static Created of(VolumeSettings settings) {
      var values = settings.properties();
      var limits = values.filter(it -> List.of(MAX_IOPS, MAX_BANDWIDTH).contains(it));
      var inAccess = limits.filter(it -> limits.toJson(it) instanceof Long rate && rate > 0);
      var rest = Initial.of(values.filter(it -> !inAccess.has(it)));
      return new Created(
          rest.quotaBytes,
          rest.options,
          inAccess.isEmpty() && settings.grants().isEmpty()
              ? null
              : new VolumeAccessSettings(settings.grants(), inAccess.ioLimits()),
          rest.properties);
    }

    @Override
    public VolumeSettings resolve() {
      var values = new Initial(quotaBytes, options, properties).resolve();
      return access == null
          ? VolumeSettings.of(values)
          : new VolumeSettings(
              limits(access.ioLimits).withoutDefaults().with(values), access.grants);
    }
  }

  /// Part of [Created].
  public record VolumeAccessSettings(List<VolumeGrant> grants, IoLimits ioLimits) {}

  /// The values in a request to change a volume.
  public record VolumeUpdate(
      @Nullable Long quotaBytes,
      @Nullable IoLimitEdit ioLimits,
      @Nullable Map<String, Object> options,
      @JsonSchema(VolumePropertyValues.class) @Nullable Map<String, Object> properties)
      implements SerializationProxy<PropertyValues> {
    static VolumeUpdate of(PropertyValues values) {
      return new VolumeUpdate(null, null, null, values.toJson());
    }

    @Override
    public PropertyValues resolve() {
      var limits = Objects.requireNonNullElse(ioLimits, new IoLimitEdit(null, null));
      return merge(
          Scope.VOLUME,
          read(Scope.VOLUME, options)
              .with(QUOTA, quotaBytes)
              .with(MAX_IOPS, limits.maxIops)
              .with(MAX_BANDWIDTH, limits.maxBytesPerSecond),
          properties);
    }
  }

  /// Part of [VolumeUpdate]. Null keeps a limit.
  public record IoLimitEdit(@Nullable Long maxIops, @Nullable Long maxBytesPerSecond) {}

  // --- pools

  /// The values of a pool.
  ///
  /// @param options null unless it is a thin pool
  public record OfPool(
      @Nullable Options options,
      @JsonSchema(PoolPropertyValues.class) @OmitIfNull @Nullable Map<String, Object> properties)
      implements SerializationProxy<PropertyValues> {
    /// The form of a pool's values, with its next step in bytes.
    public static OfPool of(Pool pool) {
      return of(pool.properties(), pool.data().sizeBytes());
    }

    static OfPool of(PropertyValues values) {
      return of(values, 0);
    }

    private static OfPool of(PropertyValues values, long sizeBytes) {
      return new OfPool(
          values.has(DISCARD) ? Options.of(values, sizeBytes) : null, unlessEmpty(values));
    }

    @Override
    public PropertyValues resolve() {
      return properties == null && options != null ? options.values() : read(properties);
    }
  }

  /// Part of [OfPool]. A value is null if the system lacks it.
  public record Options(
      String discards,
      boolean zeroNewBlocks,
      boolean errorIfNoSpace,
      @Nullable Long lowWaterBytes,
      @Nullable Boolean readOnly,
      @Nullable Long noSpaceTimeoutSeconds,
      @Nullable Long autoExtendStepBytes,
      @Nullable Long autoExtendMaximumBytes,
      @Nullable Long commitPeriodSeconds) {
    private static Options of(PropertyValues values, long sizeBytes) {
      var growth = values.get(AUTO_EXTEND);
      long stepBytes =
          switch (growth) {
            case AutoExtend.ByPercent by -> (long) Math.ceil(sizeBytes / 100.0 * by.stepPercent());
            case AutoExtend.BySize by -> by.stepBytes();
            case AutoExtend.Off _, AutoExtend.UpTo _ -> 0;
          };
      return new Options(
          values.format(DISCARD),
          values.get(ZERO_NEW_BLOCKS),
          values.get(ERROR_IF_NO_SPACE),
          values.find(LOW_WATER).orElse(null),
          values.find(READ_ONLY).orElse(null),
          values.find(NO_SPACE_TIMEOUT).orElse(null),
          values.has(LOW_WATER) ? Long.valueOf(stepBytes) : null, // LVM has no such step
          growth.limitBytes().orElse(null),
          values.find(COMMIT_PERIOD).orElse(null));
    }

    private PropertyValues values() {
      return new PoolUpdate(
              lowWaterBytes,
              discards,
              zeroNewBlocks,
              readOnly,
              errorIfNoSpace,
              noSpaceTimeoutSeconds,
              autoExtendStepBytes,
              autoExtendMaximumBytes,
              commitPeriodSeconds,
              null)
          .resolve();
    }
  }

  /// The values in a request to change a pool.
  public record PoolUpdate(
      @Nullable Long lowWaterBytes,
      @Nullable String discards,
      @Nullable Boolean zeroNewBlocks,
      @Nullable Boolean readOnly,
      @Nullable Boolean errorIfNoSpace,
      @Nullable Long noSpaceTimeoutSeconds,
      @Nullable Long autoExtendStepBytes,
      @Nullable Long autoExtendMaximumBytes,
      @Nullable Long commitPeriodSeconds,
      @JsonSchema(PoolPropertyValues.class) @OmitIfNull @Nullable Map<String, Object> properties)
      implements SerializationProxy<PropertyValues> {
    static PoolUpdate of(PropertyValues values) {
      return new PoolUpdate(null, null, null, null, null, null, null, null, null, values.toJson());
    }

    @Override
    public PropertyValues resolve() {
      return merge(
          Scope.POOL,
          read(discards == null ? null : Map.of(DISCARD.name(), discards))
              .with(LOW_WATER, lowWaterBytes)
              .with(ZERO_NEW_BLOCKS, zeroNewBlocks)
              .with(READ_ONLY, readOnly)
              .with(ERROR_IF_NO_SPACE, errorIfNoSpace)
              .with(NO_SPACE_TIMEOUT, noSpaceTimeoutSeconds)
              .with(COMMIT_PERIOD, commitPeriodSeconds)
              .with(AUTO_EXTEND, AutoExtend.ofStep(autoExtendStepBytes, autoExtendMaximumBytes)),
          properties);
    }
  }

  /// The properties that a pool and its volumes support.
  ///
  /// @param supportedProperties their names; null from a server of 0.3.0, which serves a Lumeo pool
  public record Supported(
      List<VolumeOption> volumeOptions, @OmitIfNull @Nullable List<String> supportedProperties)
      implements SerializationProxy<List<Property<?>>> {
    /// The form of these properties.
    public static Supported of(List<Property<?>> properties) {
      return new Supported(
          properties.stream().filter(OPTIONS::contains).map(VolumeOption::of).toList(),
          properties.stream().map(Property::name).toList());
    }

    @Override
    public List<Property<?>> resolve() {
      return supportedProperties == null
          ? PropertyTable.supportedBy(Property.SystemKind.POOL)
          : supportedProperties.stream()
              .<Property<?>>flatMap(name -> PropertyTable.find(name).stream())
              .toList();
    }
  }

  /// Part of [Supported].
  ///
  /// @param choices empty for any text
  /// @param defaultValue empty if there is none
  public record VolumeOption(
      String name, String description, List<String> choices, String defaultValue) {
    private static VolumeOption of(Property<?> property) {
      var defaultText = PropertyValues.NONE.format(property);
      boolean isAutomatic = property.equals(MIN_REPLICAS);
      return new VolumeOption(
          property.name(),
          property.description(),
          isAutomatic ? REPLICAS.type().choices() : property.type().choices(),
          isAutomatic ? "" : defaultText);
    }
  }

  /// Reads values without checking their ranges, which the plan of a change does.
  static PropertyValues read(@Nullable Map<String, ?> json) {
    return read(PropertyTable.all(), json);
  }

  static PropertyValues read(Scope scope, @Nullable Map<String, ?> json) {
    return read(PropertyTable.of(scope), json);
  }

  private static PropertyValues read(List<Property<?>> known, @Nullable Map<String, ?> json) {
    try {
      return json == null ? PropertyValues.NONE : PropertyValues.read(known, json);
    } catch (StorageException.InvalidArgument e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  static PropertyValues limits(IoLimits limits) {
    return PropertyValues.of(MAX_IOPS, limits.maxIops())
        .with(MAX_BANDWIDTH, limits.maxBytesPerSecond());
  }

  private static PropertyValues merge(
      Scope scope, PropertyValues fields, @Nullable Map<String, Object> json) {
    var values = read(scope, json);
    var twice = fields.filter(values::has).properties();
    if (!twice.isEmpty()) {
      throw new IllegalArgumentException(
          "%s is given twice; give it only in 'properties'".formatted(twice.getFirst()));
    }
    return fields.with(values);
  }

  private static PropertyValues quota(@Nullable Long quotaBytes) {
    return PropertyValues.NONE.with(QUOTA, quotaBytes).withoutDefaults();
  }

  private static @Nullable Long quotaOf(PropertyValues values) {
    return values.isDefault(QUOTA) ? null : values.get(QUOTA);
  }

  private static @Nullable Map<String, Object> unlessEmpty(PropertyValues values) {
    return values.isEmpty() ? null : values.toJson();
  }
}
