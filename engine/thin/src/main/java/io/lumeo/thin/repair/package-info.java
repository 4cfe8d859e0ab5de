/// Offline check, dump, repair and restore of a pool's metadata.
package io.lumeo.thin.repair;
