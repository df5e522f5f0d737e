// Reads an unpacked AAR with the libraries of the Android Gradle plugin, and prints what they find as JSON.
// usage: ReadAar.java AAR FOLDER
import com.android.builder.dependency.MavenCoordinatesImpl;
import com.android.builder.dependency.level2.AndroidDependency;
import com.android.manifmerger.ManifestMerger2;
import com.android.utils.NullLogger;
import com.google.gson.Gson;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.jar.JarFile;

public class ReadAar
{
    /** Merges the library's manifest into that of an app. */
    @SuppressWarnings("unchecked") // the merger has raw types
    static String merge(AndroidDependency library, int minSdk) throws Exception
    {
        String manifest = "<manifest xmlns:android='http://schemas.android.com/apk/res/android' package='com.example'>"
                          + "<uses-sdk android:minSdkVersion='" + minSdk + "' android:targetSdkVersion='35' />"
                          + "<application /></manifest>";
        File app = Files.writeString(Path.of("AndroidManifest.xml"), manifest).toFile();
        return ManifestMerger2.newMerger(app, new NullLogger(), ManifestMerger2.MergeType.APPLICATION)
            .addManifestProviders(List.of(library))
            .merge()
            .getResult()
            .name();
    }

    public static void main(String[] args) throws Exception
    {
        var coordinates = new MavenCoordinatesImpl("parley", "parley-crypto-android", "1");
        var library = AndroidDependency.createStagedAarLibrary(new File(args[0]), coordinates, "aar", ":aar",
                                                               new File(args[1]), null);
        try (var classes = new JarFile(library.getJarFile())) {
            System.out.println(new Gson().toJson(
                Map.of("jni", library.getJniFolder().getPath(), "assets", library.getAssetsFolder().list(), "classes",
                       classes.size(), "manifests", Map.of(23, merge(library, 23), 24, merge(library, 24)))));
        }
    }
}
