// All files of a message: one below the other, or with its photos and videos in a grid.
// biome-ignore-all lint/suspicious/noArrayIndexKey: sending changes a file's ID, but not its position
import { StyleSheet, View } from 'react-native';
import { useOptionalFeature, useParts, useServices } from '../contexts.js';
import { usePhotoWidthMax } from './attachment.jsx';
import { isVisual } from './files.js';

/** @typedef {ReturnType<typeof import('../../../view/media/attachments.js').withThumbnails>} Files */

const GAP = 2;

/** Splits an album into full rows of up to three tiles, with the larger tiles first. @param {Files} files */
function rowsOf(files) {
  const rest = [...files];
  const rows = [];
  for (let left = files.length === 3 ? 2 : Math.ceil(files.length / 3); left > 0; left--)
    rows.push(rest.splice(0, Math.floor(rest.length / left)));
  return rows;
}

/** @param {{files: Files} & Omit<import('../index.js').AttachmentProps, 'file'>} props */
export function Attachments({ files, ...shared }) {
  const { Attachment } = useParts();
  const services = useServices();
  const width = Math.floor(usePhotoWidthMax());
  const visuals = files.filter(({ file }) => isVisual(file, services));
  const album = useOptionalFeature('albums') && visuals.length > 1 ? visuals : [];
  const sideOf = (/** @type {number} */ columns) => (width - GAP * (columns - 1)) / columns;

  /** @param {Files} some @param {{width: number, height: number}} [tile] */
  const draw = (some, tile) =>
    some.map(({ file, small }, index) => <Attachment key={index} {...shared} {...{ file, tile }} thumbnail={small} />);
  return (
    <>
      {rowsOf(album).map((row, index) => (
        <View key={index} style={styles.row}>
          {draw(row, { width: sideOf(row.length), height: Math.round(sideOf(Math.max(2, row.length))) })}
        </View>
      ))}
      {draw(files.filter((one) => !album.includes(one)))}
    </>
  );
}

const styles = StyleSheet.create({
  row: { flexDirection: 'row', gap: GAP },
});
