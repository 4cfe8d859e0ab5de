/// Volumes by name: the catalog, and the operations that keep it consistent with the pool.
package io.lumeo.thin.volume;
