package io.lumeo.service.pool;

import io.lumeo.block.StorageException;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.VolumeLookup;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyDefinition;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValidator;
import io.lumeo.storage.property.PropertyValues;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Reads the properties of volumes and pools, with the source of each value.
public record PropertyService(ServiceContext context) {
  /// The origin of a value.
  public enum Source {
    DEFAULT,
    /// It is stored with the volume or pool, and differs from the default.
    LOCAL,
    /// A snapshot has the value of its volume.
    INHERITED,
    /// A rule in the configuration decides it.
    CONFIGURATION
  }

  /// A property of one volume or pool.
  ///
  /// @param value a number in the property's unit, a boolean or a string
  /// @param text the value as commands and requests take it: `10G`
  /// @param rule the name of the rule in the configuration, or null
  /// @param isSettable false if it is fixed at creation, or the system only reports it
  public record PropertyView(
      String name,
      Object value,
      String text,
      Source source,
      @Nullable String rule,
      boolean isSettable,
      PropertyDefinition definition) {}

  /// Lists the properties that a volume or snapshot has on its system.
  ///
  /// @param name selects one property; null for all
  /// @throws StorageException if the volume does not exist, or lacks that property
  public List<PropertyView> ofVolume(VolumeLookup ref, @Nullable String name) throws IOException {
    return context.read(
        ref.address(),
        (_, names) -> {
          var volume = ref.resolve(names);
          var inventory = names.inventory();
          var traits = inventory.pool(volume.pool()).orElseThrow().traits();
          var values = volume.properties();
          return select(Property.Scope.VOLUME, name, it -> traits.supports(it) || values.has(it))
              .stream()
              .map(it ->
                  view(it, values, sourceOf(it, volume, inventory), null, traits.supports(it)))
              .toList();
        });
  }

  /// Lists the properties that a pool has on its system.
  ///
  /// @param name selects one property; null for all
  /// @throws StorageException if the pool does not exist, or lacks that property
  public List<PropertyView> ofPool(StorageAddress address, @Nullable String name)
      throws IOException {
    var configuration = context.findConfiguration(address.system());
    return context.read(
        address,
        (_, names) -> {
          var pool = PoolService.find(names, address.path(), Pool::isThin);
          var rule =
              new PoolGrowth(context, address.system(), configuration, names.inventory(), pool)
                  .decidingRule();
          var configured =
              PropertyValues.NONE.with(
                  PropertyTable.AUTO_EXTEND, rule.map(PoolGrowth::toSetting).orElse(null));
          var values = pool.properties().with(configured);
          Predicate<Property<?>> isSettable =
              it ->
                  pool.traits().supports(it)
                      || (it.equals(PropertyTable.AUTO_EXTEND)
                          && pool.isThin()
                          && pool.supports(StorageCapability.EXTEND_DATA));
          return select(Property.Scope.POOL, name, isSettable.or(values::has)).stream()
              .map(it ->
                  configured.has(it)
                      ? view(
                          it,
                          values,
                          Source.CONFIGURATION,
                          rule.orElseThrow().name(),
                          isSettable.test(it))
                      : view(
                          it,
                          values,
                          values.isDefault(it) ? Source.DEFAULT : Source.LOCAL,
                          null,
                          isSettable.test(it)))
              .toList();
        });
  }

  private static List<Property<?>> select(
      Property.Scope scope, @Nullable String name, Predicate<Property<?>> isAvailable)
      throws StorageException {
    if (name == null) {
      return PropertyTable.of(scope).stream().filter(isAvailable).toList();
    }
    var property = PropertyTable.named(name, PropertyTable.of(scope));
    if (!isAvailable.test(property)) {
      throw PropertyValidator.unsupported(property);
    }
    return List.of(property);
  }

  private static Source sourceOf(Property<?> property, Volume volume, Inventory inventory) {
    var values = volume.properties();
    if (values.isDefault(property)) {
      return Source.DEFAULT;
    }
    return Optional.ofNullable(volume.origin())
            .filter(_ -> volume.isSnapshot())
            .flatMap(inventory::volume)
            .filter(origin -> origin.properties().get(property).equals(values.get(property)))
            .isPresent()
        ? Source.INHERITED
        : Source.LOCAL;
  }

  private static PropertyView view(
      Property<?> property,
      PropertyValues values,
      Source source,
      @Nullable String rule,
      boolean isSupported) {
    return new PropertyView(
        property.name(),
        values.toJson(property),
        values.format(property),
        source,
        rule,
        isSupported && !property.isFixed(),
        PropertyDefinition.of(property));
  }
}
