/**
 * The public API of @parley/client/metadata. See docs/clients/photo-metadata.md for what is removed.
 * @module @parley/client/metadata
 */

/**
 * Returns a JPEG, PNG, WebP, HEIC, AVIF, MP4 or QuickTime file without its location and similar metadata. The image is
 * not recompressed, and keeps its orientation and color profile. A file of another kind is returned as it is.
 *
 * Throws a `ParleyError` named `invalid` if the file is damaged, or is a TIFF, raw or JPEG XL photo.
 */
export declare function stripMetadata(bytes: Uint8Array): Uint8Array<ArrayBuffer>;
