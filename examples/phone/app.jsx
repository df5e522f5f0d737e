import { Text } from 'react-native';
import { SafeAreaProvider, SafeAreaView } from 'react-native-safe-area-context';

export function App() {
  return (
    <SafeAreaProvider>
      <SafeAreaView>
        <Text role="heading">parley</Text>
      </SafeAreaView>
    </SafeAreaProvider>
  );
}
